// Command benchtable reads the output of go test -bench and prints all benchmarks as one Markdown table. The
// first rows are baselines for processes, disk and network. Repeated benchmarks show medians. Progress goes
// to standard error.
//
// With -columns, it prints plain text, one row per benchmark and one column per unit.
//
// A benchmark whose name ends in /bare is the minimal implementation of its siblings' work, and is shown as
// their limit. A metric with the unit goal:UNIT is the upper target for the metric with that unit.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

func main() {
	columns := flag.Bool("columns", false, "print plain text")
	flag.Bool("markdown", true, "print Markdown, unless -columns is given")
	flag.Parse()
	write := (*table).writeMarkdown
	if *columns {
		write = (*table).writeColumns
	}
	if err := run(write); err != nil {
		fmt.Fprintln(os.Stderr, "benchtable:", err)
		os.Exit(1)
	}
}

// run prints the table, also if a benchmark has failed.
func run(write func(*table, io.Writer) error) error {
	began := time.Now()
	t, err := read(os.Stdin, os.Stderr, os.Stderr)
	if err != nil {
		return err
	}
	// Measure after the benchmarks, so that they do not disturb each other.
	if err := t.addLimits(limits()); err != nil {
		return err
	}
	fmt.Printf("%s; measured in %s\n\n", here(), time.Since(began).Round(time.Second))
	if err := write(t, os.Stdout); err != nil {
		return err
	}
	if t.failed {
		return errors.New("go test has failed")
	}
	return nil
}

// here returns the current date and machine.
func here() string {
	cpuinfo, err := os.Open("/proc/cpuinfo")
	if err != nil { // not Linux
		return describe(time.Now(), strings.NewReader(""))
	}
	defer cpuinfo.Close()
	return describe(time.Now(), cpuinfo)
}
