//go:build linux

// Command peers runs the same shell jobs, all due at one instant, through the agent and other schedulers. It
// prints their costs relative to a bare fork/exec loop. The schedulers take turns, and the loop runs a few
// seconds after each, under similar conditions.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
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
	supercronic := fs.String("supercronic", "bin/supercronic", "`PROGRAM` of supercronic")
	jobs := fs.Int("jobs", 1000, "`NUMBER` of jobs that are due at one instant")
	minutes := fs.Int("minutes", 5, "`NUMBER` of minutes to measure, 1 to 50")
	if err := fs.Parse(args); err != nil {
		return err
	}
	if *jobs < 1 || *minutes < 1 || *minutes > 50 {
		return errors.New("-jobs must be positive and -minutes from 1 to 50")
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

	list := schedulers(*agent, *supercronic)
	begin := time.Now().Add(10 * time.Second).Truncate(time.Minute).Add(time.Minute)
	var due []string
	for m := range *minutes {
		due = append(due, strconv.Itoa(begin.Add(time.Duration(m)*time.Minute).UTC().Minute()))
	}
	for _, s := range list {
		line := s.schedule(strings.Join(due, ",")) + " " + starts.command() + "\n"
		if err := s.start(ctx, filepath.Join(dir, s.name), strings.Repeat(line, *jobs)); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		defer s.stop()
	}
	for second := range *minutes * 60 {
		at := begin.Add(time.Duration(second) * time.Second)
		for _, s := range list {
			if !slices.Contains(s.seconds, second%60) {
				continue
			}
			fmt.Fprintln(os.Stderr, at.Format(time.TimeOnly), s.name)
			if err := s.measure(ctx, starts, at, *jobs); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
	}
	report(os.Stdout, list)
	return nil
}
