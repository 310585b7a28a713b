package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

const (
	turn   = 2 * time.Second        // in which one scheduler starts all jobs and waits for them
	round  = 6 * turn               // divides a minute
	margin = 100 * time.Millisecond // between a reading and the next turn
)

// bench has what all turns share.
type bench struct {
	dir    string
	starts *starts
	jobs   int
}

// sample is one firing of all jobs, and the bare loop of the same round.
type sample struct{ own, bare figures }

// figures are the costs of starting all jobs once.
type figures struct {
	span  time.Duration // from the first start to the last
	delay time.Duration // until 99 % have started, from the instant at which they were due
	cpu   time.Duration // processor time of the scheduler and its jobs
}

// start starts the programs in the round that begins at the given instant. Each starts just after what would be
// its turn, so that it has a whole round to become idle.
func (b *bench) start(ctx context.Context, list []*scheduler, at time.Time) error {
	for i, s := range list {
		if s.prepare == nil {
			continue
		}
		if err := until(ctx, at.Add(min(time.Duration(i)*turn, round-turn)+margin)); err != nil {
			return err
		}
		if err := s.start(ctx, filepath.Join(b.dir, strconv.Itoa(i)), b.starts.command(), b.jobs); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return nil
}

// round measures the turns of the round that begins at the given instant.
func (b *bench) round(ctx context.Context, list []*scheduler, begin time.Time) error {
	measured := map[*scheduler]figures{}
	for at := begin; at.Before(begin.Add(round)); at = at.Add(turn) {
		for _, s := range list {
			if !slices.Contains(s.due, at.Second()) {
				continue
			}
			var err error
			measured[s], err = b.turn(ctx, s, at)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
	}
	for s, own := range measured {
		s.samples = append(s.samples, sample{own: own, bare: measured[list[0]]})
	}
	return nil
}

// turn measures the firing at the given instant. A program's processor time counts from the end of its previous
// turn, so that work that it puts off is included.
func (b *bench) turn(ctx context.Context, s *scheduler, at time.Time) (f figures, err error) {
	end := at.Add(turn)
	if s.minutes {
		end = at.Add(round - turn)
	}
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	if s.prepare == nil {
		if err := until(ctx, at); err != nil {
			return f, err
		}
		return b.loop(ctx, s.session)
	}
	if err := until(ctx, at.Add(-margin)); err != nil {
		return f, err
	}
	if len(s.samples) == 0 {
		s.used, s.idle, err = usage(s.cmd.Process.Pid)
		if err != nil {
			return f, err
		}
	}
	times, err := b.starts.take(ctx, b.jobs)
	if err != nil {
		return f, err
	}
	if err := until(ctx, end.Add(-margin)); err != nil { // all have been waited for
		return f, err
	}
	before := s.used
	s.used, s.rested, err = usage(s.cmd.Process.Pid)
	return newFigures(at, times, s.used-before), err
}

func newFigures(due time.Time, starts []time.Time, cpu time.Duration) figures {
	return figures{
		span:  starts[len(starts)-1].Sub(starts[0]),
		delay: starts[len(starts)*99/100].Sub(due),
		cpu:   cpu,
	}
}

// loop starts the same shells with nothing but fork and exec, and waits for them.
func (b *bench) loop(ctx context.Context, session bool) (figures, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	before := loopTime()
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return figures{}, err
	}
	defer null.Close()
	attr := &syscall.ProcAttr{Env: environment, Files: []uintptr{null.Fd(), null.Fd(), null.Fd()}, Sys: &syscall.SysProcAttr{Setsid: session}}
	begin := time.Now()
	var pids []int
	for range b.jobs {
		pid, forkErr := syscall.ForkExec("/bin/sh", []string{"/bin/sh", "-c", b.starts.command()}, attr)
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
	times, err := b.starts.take(ctx, b.jobs)
	if err != nil {
		return figures{}, err
	}
	return newFigures(begin, times, loopTime()-before), nil
}

// loopTime returns the processor time of this thread and of the children that were waited for. It leaves out
// the thread that notes the starts, which does not count for the schedulers either.
func loopTime() (cpu time.Duration) {
	for _, who := range []int{syscall.RUSAGE_THREAD, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		_ = syscall.Getrusage(who, &usage) // fails only for invalid arguments
		cpu += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return cpu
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
