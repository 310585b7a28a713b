//go:build linux

// Command peers runs the same shell jobs, all due at one instant, through the agent and other schedulers. It
// prints their costs relative to a bare fork/exec loop. The schedulers take turns, one each minute, and the
// loop runs half a minute after each, under similar conditions.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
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
	rounds := fs.Int("rounds", 5, "how often each scheduler is measured, 1 to 15; a round takes a minute for each")
	if err := fs.Parse(args); err != nil {
		return err
	}
	if *jobs < 1 || *rounds < 1 || *rounds > 15 {
		return fmt.Errorf("-jobs must be positive and -rounds from 1 to 15")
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
	for i, s := range list {
		var minutes []string
		for r := range *rounds {
			minutes = append(minutes, fmt.Sprint(begin.Add(time.Duration(r*len(list)+i)*time.Minute).UTC().Minute()))
		}
		line := fmt.Sprintf("%s * * * * %s\n", strings.Join(minutes, ","), starts.command())
		if err := s.start(ctx, filepath.Join(dir, s.name), strings.Repeat(line, *jobs)); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		defer s.stop()
	}
	for r := range *rounds {
		for i, s := range list {
			at := begin.Add(time.Duration(r*len(list)+i) * time.Minute)
			fmt.Fprintf(os.Stderr, "%s: round %d of %d, %s\n", at.Format(time.TimeOnly), r+1, *rounds, s.name)
			if err := s.measure(ctx, starts, at, *jobs); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
	}
	report(os.Stdout, list)
	return nil
}
