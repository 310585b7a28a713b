package command

import (
	"context"
	"flag"
	"fmt"
	"math"
	"strconv"
)

// sizeCommand shows quorum availability by cluster size.
type sizeCommand struct {
	Meta
	nodes   int
	up      float64
	firings float64
}

const (
	maxSizeNodes = 99   // nodes; larger clusters add no useful rows
	hoursPerYear = 8760 // firings of an hourly job
)

func (c *sizeCommand) flags(fs *flag.FlagSet) {
	fs.IntVar(&c.nodes, "nodes", 7, "List clusters of up to `COUNT` nodes, 7 by default.")
	fs.Float64Var(&c.up, "p", 0.99, "`FRACTION` of time that a node is up and reachable, between 0 and 1. Count restarts as downtime. 0.99 by default.")
	fs.Float64Var(&c.firings, "firings", hoursPerYear, "`NUMBER` of firings for the SKIPPED column, 8760 by default, which is a year of an hourly job.")
	c.formatFlag(fs)
}

func (c *sizeCommand) about() (synopsis, usage, text string) {
	return "Estimate availability by cluster size", "[options]", `
Lists, for each cluster size, the probability that a majority is up and Leader
jobs can run. It assumes independent failures, so it is too optimistic if one
fault can affect several nodes.`
}

// clusterSize is one row of the list.
type clusterSize struct {
	Nodes     int     `json:"nodes"`
	Quorum    int     `json:"quorum"`
	Tolerates int     `json:"tolerates"` // nodes that may be away
	Runs      float64 `json:"runs"`      // share of the firings for which a majority is there
	Skips     float64 `json:"skips"`     // the others, exact also where runs is all but 1
	Nines     float64 `json:"nines"`     // -log10(skips)
	Skipped   float64 `json:"skipped"`   // of the firings asked about
	Note      string  `json:"note,omitempty"`
}

// sizeOf computes a row. Each node is up with that probability, independently.
func sizeOf(nodes int, up, firings float64) clusterSize {
	s := clusterSize{Nodes: nodes, Quorum: nodes/2 + 1}
	s.Tolerates = nodes - s.Quorum
	// The lower tail of the binomial distribution. Computing it as 1 minus the upper tail
	// would lose precision.
	ways := 1.0 // to choose k of the nodes
	for k := range s.Quorum {
		s.Skips += ways * math.Pow(up, float64(k)) * math.Pow(1-up, float64(nodes-k))
		ways = ways * float64(nodes-k) / float64(k+1)
	}
	s.Runs, s.Nines, s.Skipped = 1-s.Skips, -math.Log10(s.Skips), s.Skips*firings
	switch {
	case nodes == 2:
		s.Note = "refused: worse than 1"
	case nodes%2 == 0:
		s.Note = "tolerates no more than " + strconv.Itoa(nodes-1)
	}
	return s
}

func (c *sizeCommand) run(ctx context.Context) error {
	switch {
	case c.nodes < 1 || c.nodes > maxSizeNodes:
		return usagef("-nodes=%d: must be 1 to %d", c.nodes, maxSizeNodes)
	case !(c.up > 0 && c.up < 1): // NaN too
		return usagef("-p=%v: must be a number between 0 and 1, such as 0.99", c.up)
	case !(c.firings > 0) || math.IsInf(c.firings, 1):
		return usagef("-firings=%v: must be a number above 0", c.firings)
	}
	list := make([]clusterSize, c.nodes)
	for i := range list {
		list[i] = sizeOf(i+1, c.up, c.firings)
	}
	if c.format == formatJSON {
		return c.json(list)
	}
	rows := make([][]string, len(list))
	for i, s := range list {
		rows[i] = []string{
			strconv.Itoa(s.Nodes), strconv.Itoa(s.Quorum), strconv.Itoa(s.Tolerates),
			share(s.Runs, s.Nines), fmt.Sprintf("%.1f", s.Nines), number(s.Skipped), s.Note,
		}
	}
	table(c.Stdout, []string{
		"NODES", "QUORUM", "MAY BE AWAY", "FIRINGS THAT RUN", "NINES",
		"SKIPPED OF " + strconv.FormatFloat(c.firings, 'f', -1, 64), "NOTE",
	}, rows)
	return nil
}

// share formats a fraction as a percentage with enough digits to distinguish it from 100%.
func share(value, nines float64) string {
	digits := int(max(nines, 0)) + 1
	return strconv.FormatFloat(100*value, 'f', min(digits, 12), 64) + "%"
}

// number formats a number with two significant digits, or as an integer if it is large.
func number(v float64) string {
	if v >= 10 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 2, 64)
}
