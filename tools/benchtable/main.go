// Command benchtable runs go test with its arguments and prints all benchmarks as one Markdown table. The
// first rows are baselines for processes, disk and network. Repeated benchmarks show medians. Progress goes
// to standard error.
//
// With -columns as the first argument, in place of -markdown, it prints plain text, one row
// per benchmark and one column per unit.
//
// A benchmark whose name ends in /bare is the minimal implementation of its siblings' work, and is shown as
// their limit. A metric with the unit goal:UNIT is the upper target for the metric with that unit.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

func main() {
	os.Exit(run(os.Args[1:]))
}

// run returns go test's own exit code, so that a failed benchmark fails the caller.
func run(args []string) int {
	write := (*table).writeMarkdown
	if len(args) > 0 {
		switch args[0] {
		case "-columns":
			write, args = (*table).writeColumns, args[1:]
		case "-markdown":
			args = args[1:]
		}
	}
	began := time.Now()
	cmd := exec.Command("go", append([]string{"test"}, args...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		fmt.Fprintln(os.Stderr, "benchtable:", err)
		return 1
	}
	if err := cmd.Start(); err != nil {
		fmt.Fprintln(os.Stderr, "benchtable:", err)
		return 1
	}
	t, readErr := read(out, os.Stderr, os.Stderr)
	err = cmd.Wait()
	if readErr != nil {
		fmt.Fprintln(os.Stderr, "benchtable:", readErr)
		return 1
	}
	// Measure after the benchmarks, so that they do not disturb each other.
	if lerr := t.addLimits(limits()); lerr != nil {
		fmt.Fprintln(os.Stderr, "benchtable:", lerr)
		return 1
	}
	fmt.Printf("%s; measured in %s\n\n", here(), time.Since(began).Round(time.Second))
	if werr := write(t, os.Stdout); werr != nil {
		fmt.Fprintln(os.Stderr, "benchtable:", werr)
		return 1
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "benchtable: go test:", err)
		return max(cmd.ProcessState.ExitCode(), 1)
	}
	return 0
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
