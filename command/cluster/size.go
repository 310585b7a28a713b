package cluster

import (
	"context"
	"fmt"
	"math"
	"strconv"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

const (
	maxSizeNodes = 99   // nodes; larger clusters add no useful rows
	hoursPerYear = 8760 // firings of an hourly job
)

// SizeCommand defines "yacron2 size".
func SizeCommand(c *base.Command) base.Action {
	c.Describe("Estimate availability by cluster size", "[options]", `
Lists, for each cluster size, the probability that a majority is up and Leader
jobs can run. It assumes independent failures, so it is too optimistic if one
fault can affect several nodes.`)
	nodes := c.Flags.Int("nodes", 7, "List clusters of up to `COUNT` nodes, 7 by default.")
	up := c.Flags.Float64("p", 0.99, "`FRACTION` of time that a node is up and reachable, between 0 and 1. Count restarts as downtime. 0.99 by default.")
	firings := c.Flags.Float64("firings", hoursPerYear, "`NUMBER` of firings for the SKIPPED column, 8760 by default, which is a year of an hourly job.")
	c.FormatFlag()
	return func(context.Context) error {
		switch {
		case *nodes < 1 || *nodes > maxSizeNodes:
			return base.Usagef("-nodes=%d: must be 1 to %d", *nodes, maxSizeNodes)
		case !(*up > 0 && *up < 1): // NaN too
			return base.Usagef("-p=%v: must be a number between 0 and 1, such as 0.99", *up)
		case !(*firings > 0) || math.IsInf(*firings, 1):
			return base.Usagef("-firings=%v: must be a number above 0", *firings)
		}
		list := make([]Size, *nodes)
		for i := range list {
			list[i] = sizeOf(i+1, *up, *firings)
		}
		return c.Show(list, nil, func() {
			skipped := "SKIPPED OF " + strconv.FormatFloat(*firings, 'f', -1, 64)
			c.Table([]string{"NODES", "QUORUM", "MAY BE AWAY", "FIRINGS THAT RUN", "NINES", skipped, "NOTE"}, lists.Map(list, Size.row))
		})
	}
}

// Size is one row of the list.
type Size struct {
	Nodes     int     `json:"nodes"`
	Quorum    int     `json:"quorum"`
	Tolerates int     `json:"tolerates"` // nodes that may be away
	Runs      float64 `json:"runs"`      // share of the firings for which a majority is there
	Skips     float64 `json:"skips"`     // the others, exact also where runs is all but 1
	Nines     float64 `json:"nines"`     // -log10(skips)
	Skipped   float64 `json:"skipped"`   // of the firings asked about
	Note      string  `json:"note,omitempty"`
}

// sizeOf computes the row for one cluster size. It assumes that each node is available with probability up,
// independently of the other nodes.
func sizeOf(nodes int, up, firings float64) Size {
	s := Size{Nodes: nodes, Quorum: election.Quorum(nodes)}
	s.Tolerates = nodes - s.Quorum
	// The lower tail of the binomial distribution. Computing it as 1 minus the upper tail
	// would lose precision.
	ways := 1.0 // to choose k of the nodes
	for k := range s.Quorum {
		s.Skips += ways * math.Pow(up, float64(k)) * math.Pow(1-up, float64(nodes-k))
		ways = ways * float64(nodes-k) / float64(k+1)
	}
	s.Skips = max(s.Skips, math.SmallestNonzeroFloat64) // 0 would have infinitely many nines
	s.Runs, s.Nines, s.Skipped = 1-s.Skips, -math.Log10(s.Skips), s.Skips*firings
	switch {
	case nodes == 2:
		s.Note = "refused: worse than 1"
	case nodes%2 == 0:
		s.Note = "tolerates no more than " + strconv.Itoa(nodes-1)
	}
	return s
}

func (s Size) row() []string {
	digits := min(int(max(s.Nines, 0))+1, 12) // enough to distinguish the percentage from 100
	skipped := fmt.Sprintf("%.2g", s.Skipped)
	if s.Skipped >= 10 {
		skipped = fmt.Sprintf("%.0f", s.Skipped)
	}
	return []string{
		strconv.Itoa(s.Nodes), strconv.Itoa(s.Quorum), strconv.Itoa(s.Tolerates),
		fmt.Sprintf("%.*f%%", digits, 100*s.Runs), fmt.Sprintf("%.1f", s.Nines), skipped, s.Note,
	}
}
