package main

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/prometheus/procfs"
)

// columns are the figures that are reported relative to the bare loop.
var columns = []struct {
	name string
	of   func(figures) time.Duration
}{
	{"first to last start", func(f figures) time.Duration { return f.span }},
	{"99 % started after", func(f figures) time.Duration { return f.delay }},
	{"processor time", func(f figures) time.Duration { return f.cpu }},
}

// report prints, for each scheduler, medians of the ratios to the bare loop with their
// spread, and the memory that it takes while it waits.
func report(w io.Writer, list []*scheduler) {
	fmt.Fprint(w, "| scheduler: median (quartiles; extremes) |")
	for _, c := range columns {
		fmt.Fprintf(w, " %s |", c.name)
	}
	fmt.Fprint(w, " idle memory (anonymous) | after the runs |\n| --- | --- | --- | --- | --- | --- |\n| bare loop |")
	for _, c := range columns {
		var all []float64
		for _, m := range list[0].samples {
			all = append(all, c.of(m.own).Seconds()*1000)
		}
		fmt.Fprintf(w, " %.0f ms (%.0f to %.0f; %.0f to %.0f) |", spread(all)...)
	}
	fmt.Fprintln(w, " | |")
	for _, s := range list[1:] {
		fmt.Fprintf(w, "| %s, %d rounds |", s.name, len(s.samples))
		for _, c := range columns {
			ratios := make([]float64, len(s.samples))
			for i, m := range s.samples {
				ratios[i] = c.of(m.own).Seconds() / c.of(m.bare).Seconds()
			}
			fmt.Fprintf(w, " %.2f (%.2f to %.2f; %.2f to %.2f) |", spread(ratios)...)
		}
		for _, m := range []*procfs.ProcStatus{&s.idle, &s.rested} {
			if s.prepare == nil {
				fmt.Fprint(w, " |")
				continue
			}
			fmt.Fprintf(w, " %.1f MB (%.1f) |", float64(m.VmRSS)/1e6, float64(m.RssAnon)/1e6)
		}
		fmt.Fprintln(w)
	}
}

// spread returns the median, the quartiles and the extremes.
func spread(values []float64) []any {
	slices.Sort(values)
	last := len(values) - 1
	median := (values[last/2] + values[len(values)/2]) / 2
	return []any{median, values[len(values)/4], values[last-len(values)/4], values[0], values[last]}
}
