package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// scheduler is a program that runs the jobs of a crontab, or a loop in this process.
type scheduler struct {
	name string
	// prepare writes the crontab where the program looks for it, below dir, and returns
	// how to start the program there. It is nil for a loop.
	prepare func(dir, crontab string) ([]string, error)
	session bool // the loop starts each job in its own session
	minutes bool // the program has no field for seconds

	due     []int // the seconds of each minute at which its turns begin
	cmd     *exec.Cmd
	used    time.Duration     // processor time until the end of the last turn
	idle    procfs.ProcStatus // before the first firing
	rested  procfs.ProcStatus // at the end of the last turn
	samples []sample
}

// environment is that of the schedulers and of the bare loop. A larger one would slow down only the shells
// that inherit it. The agents must not register with those of the account.
var environment = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "TZ=UTC", "YACRON2_AGENTS_DIR="}

// schedulers returns the bare loop, followed by what is compared with it. Each has its turns.
func schedulers(agent, release, supercronic string) []*scheduler {
	yacron2 := func(program string) func(dir, crontab string) ([]string, error) {
		return func(dir, crontab string) ([]string, error) {
			file := filepath.Join(dir, "jobs.crontab")
			settings := filepath.Join(dir, "agent.yaml") // The agents must not take the account's socket.
			err := errors.Join(write(file, crontab), write(settings, "web: {listen: []}\n"))
			return []string{program, "agent", "-config-file", file, "-config-file", settings, "-data-dir", filepath.Join(dir, "data")}, err
		}
	}
	withOptions := func(options ...string) func(dir, crontab string) ([]string, error) {
		return func(dir, crontab string) ([]string, error) {
			file := filepath.Join(dir, "crontab")
			return append(append([]string{supercronic}, options...), file), write(file, crontab)
		}
	}
	list := []*scheduler{
		{name: "bare loop"},
		{name: "yacron2", prepare: yacron2(agent)},
		{name: filepath.Base(release), prepare: yacron2(release)},
		{name: "supercronic", prepare: withOptions()},
		{name: "supercronic -passthrough-logs -quiet", prepare: withOptions("-passthrough-logs", "-quiet")},
		{name: "loop with a session for each job", session: true},
	}
	first := time.Duration(0)
	cron, err := exec.LookPath("cron")
	if err == nil && os.Geteuid() == 0 {
		first = round // cron needs the first round of each minute for itself
	}
	for i, s := range list {
		for at := first + time.Duration(i)*turn; at < time.Minute; at += round {
			s.due = append(s.due, int(at.Seconds()))
		}
	}
	if first == 0 {
		fmt.Fprintln(os.Stderr, "Debian's cron is left out: it needs its package and root")
		return list
	}
	list[0].due = append(list[0].due, int((round - turn).Seconds()))
	return append(list, &scheduler{name: "cron", minutes: true, due: []int{0}, prepare: func(dir, crontab string) ([]string, error) {
		return cronAlone(cron, dir), write(filepath.Join(dir, "crontabs", "root"), crontab)
	}})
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

// schedule returns the time fields: five for cron, else seven.
func (s *scheduler) schedule() string {
	if s.minutes {
		return "* * * * *"
	}
	var seconds []string
	for _, second := range s.due {
		seconds = append(seconds, strconv.Itoa(second))
	}
	return strings.Join(seconds, ",") + " * * * * * *"
}

// start starts the scheduler with so many jobs. Its output goes nowhere.
func (s *scheduler) start(ctx context.Context, dir, command string, jobs int) error {
	args, err := s.prepare(dir, strings.Repeat(s.schedule()+" "+command+"\n", jobs))
	if err != nil {
		return err
	}
	s.cmd = exec.CommandContext(ctx, args[0], args[1:]...)
	s.cmd.Env = environment
	return s.cmd.Start()
}

func (s *scheduler) stop() {
	if s.cmd != nil && s.cmd.Process != nil {
		_ = s.cmd.Process.Signal(syscall.SIGTERM)
		_ = s.cmd.Wait()
	}
}
