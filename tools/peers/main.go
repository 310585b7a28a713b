//go:build linux

// Command peers runs the same shell jobs, all due at one instant, through the agent and other schedulers. It
// prints their costs relative to a bare fork/exec loop. They take turns, and each figure is compared
// with that of the loop in the same round, under similar conditions.
//
// A round lasts 12 seconds, in which each scheduler and the loop start 1,000 jobs once. A scheduler's CPU time covers its
// jobs and the whole round, so deferred work counts. The agent has a data directory and captures output. Like the loop, it
// starts processes from several threads with ForkExec. Unlike the loop, it also grants and records each run, opens its
// program beforehand, creates a pipe and a pidfd, and writes two log lines. Each job also gets a session, and with
// kernel.sched_autogroup_enabled a scheduling group. The last row shows what a loop pays for that alone.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	fs := flag.NewFlagSet("peers", flag.ContinueOnError)
	agent := fs.String("agent", "bin/yacron2", "`PROGRAM` of the agent")
	release := fs.String("release", "yacron2", "`PROGRAM` of the agent's last release")
	supercronic := fs.String("supercronic", "bin/supercronic", "`PROGRAM` of supercronic")
	jobs := fs.Int("jobs", 1000, "`NUMBER` of jobs that are due at one instant")
	minutes := fs.Int("minutes", 4, "`NUMBER` of minutes to measure")
	if err := fs.Parse(args); err != nil {
		return err
	}
	if *jobs < 1 || *minutes < 1 {
		return errors.New("-jobs and -minutes must be positive")
	}
	dir, err := os.MkdirTemp("", "yacron2-peers-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	starts, err := listen(filepath.Join(dir, "starts"))
	if err != nil {
		return err
	}
	defer starts.close()

	list := schedulers(*agent, *release, *supercronic)
	for _, s := range list {
		defer s.stop()
	}
	b := bench{dir: dir, starts: starts, jobs: *jobs}
	begin := time.Now().Truncate(round).Add(round)
	if err := b.start(ctx, list, begin); err != nil {
		return err
	}
	for n := 1; n <= *minutes*int(time.Minute/round); n++ {
		at := begin.Add(time.Duration(n) * round)
		fmt.Fprintln(os.Stderr, at.Format(time.TimeOnly), "round", n)
		if err := b.round(ctx, list, at); err != nil {
			return err
		}
	}
	report(os.Stdout, list)
	return nil
}
