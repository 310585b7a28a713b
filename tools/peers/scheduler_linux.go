package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// scheduler is a program that runs the jobs of a crontab.
type scheduler struct {
	name    string
	seconds []int         // of each minute at which the jobs are due
	turn    time.Duration // from then until the bare loop runs
	// prepare writes the crontab where the program looks for it, below dir, and returns
	// how to start the program there.
	prepare func(dir, crontab string) ([]string, error)
	cmd     *exec.Cmd
	idle    procfs.ProcStatus // before the first firing
	rested  procfs.ProcStatus // at the end of the last turn
	samples []sample
}

// sample is one firing of all jobs, and the bare loop that ran after it.
type sample struct{ own, bare figures }

// figures are the costs of starting all jobs once.
type figures struct {
	span  time.Duration // from the first start to the last
	delay time.Duration // until 99 % have started, from the instant at which they were due
	cpu   time.Duration // processor time of the scheduler and its jobs
}

// environment is that of the schedulers and of the bare loop. A larger one would slow down only the shells
// that inherit it.
var environment = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "TZ=UTC"}

func schedulers(agent, supercronic string) []*scheduler {
	list := []*scheduler{
		{name: "yacron2", seconds: []int{12, 24, 36, 48}, turn: 3 * time.Second, prepare: func(dir, crontab string) ([]string, error) {
			return []string{agent, "agent", "-config-dir", dir}, write(filepath.Join(dir, "jobs.crontab"), crontab)
		}},
		{name: "supercronic", seconds: []int{18, 30, 42, 54}, turn: 3 * time.Second, prepare: func(dir, crontab string) ([]string, error) {
			file := filepath.Join(dir, "crontab")
			return []string{supercronic, "-passthrough-logs", "-quiet", file}, write(file, crontab)
		}},
	}
	if cron, err := exec.LookPath("cron"); err == nil && os.Geteuid() == 0 {
		list = append(list, &scheduler{name: "cron", seconds: []int{0}, turn: 9 * time.Second, prepare: func(dir, crontab string) ([]string, error) {
			return cronAlone(cron, dir), write(filepath.Join(dir, "crontabs", "root"), crontab)
		}})
	} else {
		fmt.Fprintln(os.Stderr, "Debian's cron is left out: it needs its package and root")
	}
	return list
}

// cronAlone starts cron with mounts of its own, in which it sees no crontab of this machine.
func cronAlone(cron, dir string) []string {
	return []string{"unshare", "--mount", "sh", "-ec", `
		mount -t tmpfs none /run
		mkdir -p "$2/none"
		mount --bind "$2/none" /etc/cron.d
		mount --bind /dev/null /etc/crontab
		mount --bind "$2/crontabs" /var/spool/cron/crontabs
		exec "$1" -f`, "sh", cron, dir}
}

func write(file, text string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return os.WriteFile(file, []byte(text), 0o600)
}

// schedule returns the time fields for the given minutes: five for cron, which has no seconds, else seven.
func (s *scheduler) schedule(minutes string) string {
	if slices.Equal(s.seconds, []int{0}) {
		return minutes + " * * * *"
	}
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(s.seconds), "[]"), " ", ",") + " " + minutes + " * * * * *"
}

// start starts the scheduler with its jobs. Its output goes nowhere.
func (s *scheduler) start(ctx context.Context, dir, crontab string) error {
	args, err := s.prepare(dir, crontab)
	if err != nil {
		return err
	}
	s.cmd = exec.CommandContext(ctx, args[0], args[1:]...)
	s.cmd.Env = environment
	return s.cmd.Start()
}

func (s *scheduler) stop() {
	_ = s.cmd.Process.Signal(syscall.SIGTERM)
	_ = s.cmd.Wait()
}

// bareLimit is how long the bare loop may take. The next turn begins soon after.
const bareLimit = 2800 * time.Millisecond

// measure waits for the firing at the given instant, and runs the bare loop after it.
func (s *scheduler) measure(ctx context.Context, starts *starts, at time.Time, jobs int) error {
	ctx, cancel := context.WithDeadline(ctx, at.Add(s.turn+bareLimit))
	defer cancel()
	if err := until(ctx, at.Add(-100*time.Millisecond)); err != nil {
		return err
	}
	before, memory, err := usage(s.cmd.Process.Pid)
	if err != nil {
		return err
	}
	if len(s.samples) == 0 {
		s.idle = memory
	}
	times, err := starts.take(ctx, jobs)
	if err != nil {
		return err
	}
	if err := until(ctx, at.Add(s.turn)); err != nil { // all have been waited for
		return err
	}
	after, memory, err := usage(s.cmd.Process.Pid)
	if err != nil {
		return err
	}
	s.rested = memory
	bare, err := bareLoop(ctx, starts, jobs)
	if err != nil {
		return fmt.Errorf("bare loop: %w", err)
	}
	s.samples = append(s.samples, sample{own: newFigures(at, times, after-before), bare: bare})
	return nil
}

func newFigures(due time.Time, starts []time.Time, cpu time.Duration) figures {
	return figures{
		span:  starts[len(starts)-1].Sub(starts[0]),
		delay: starts[len(starts)*99/100].Sub(due),
		cpu:   cpu,
	}
}

// bareLoop starts the same shells with nothing but fork and exec, and waits for them.
func bareLoop(ctx context.Context, starts *starts, jobs int) (figures, error) {
	before, _, err := usage(os.Getpid())
	if err != nil {
		return figures{}, err
	}
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return figures{}, err
	}
	defer null.Close()
	attr := &syscall.ProcAttr{Env: environment, Files: []uintptr{null.Fd(), null.Fd(), null.Fd()}}
	begin := time.Now()
	var pids []int
	for range jobs {
		pid, forkErr := syscall.ForkExec("/bin/sh", []string{"/bin/sh", "-c", starts.command()}, attr)
		if forkErr != nil {
			err = forkErr
			break
		}
		pids = append(pids, pid)
	}
	for _, pid := range pids {
		_, waitErr := syscall.Wait4(pid, nil, 0, nil)
		err = errors.Join(err, waitErr)
	}
	if err != nil {
		return figures{}, err
	}
	times, err := starts.take(ctx, jobs)
	if err != nil {
		return figures{}, err
	}
	after, _, err := usage(os.Getpid())
	return newFigures(begin, times, after-before), err
}

// usage returns the processor time of a process and of the children that it has waited for,
// and its memory.
func usage(pid int) (cpu time.Duration, memory procfs.ProcStatus, err error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return 0, memory, err
	}
	stat, err := p.Stat()
	if err != nil {
		return 0, memory, err
	}
	const tick = 10 * time.Millisecond
	ticks := int(stat.UTime+stat.STime) + stat.CUTime + stat.CSTime
	memory, err = p.NewStatus()
	return time.Duration(ticks) * tick, memory, err
}

func until(ctx context.Context, at time.Time) error {
	select {
	case <-time.After(time.Until(at)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
