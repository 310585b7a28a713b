package config

import (
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
)

// collector is the Collector of one load, with the limits and findings that concern the load as a whole.
type collector struct {
	diag.Collector
	ambiguous int // the errors that are about ambiguities

	// newSetting is the first setting that olderRelease cannot load. It is "" unless olderRelease is set.
	olderRelease, newSetting string

	full     bool // a limit was exceeded: nothing more is read
	compared int  // names that suggest has compared
}

func newCollector() *collector { return &collector{Collector: *diag.NewCollector()} }

// noEffect warns about each of the keys that parent has. path is that of parent, with a trailing dot.
func (c *collector) noEffect(parent *tree.Node, path, when, hint string, keys ...string) {
	for _, key := range keys {
		if n := parent.Get(key); n != nil {
			c.Warn(n.Pos, path+key, tree.Spell(n, key)+" has no effect "+when, hint)
		}
	}
}

// must reports that a value violates the constraint described by be.
func (c *collector) must(n *tree.Node, key, be string) {
	c.Fail(n.Pos, key, tree.Spell(n, lastKey(key))+" must be "+be+", not "+diag.Quote(n.Text), "")
}

// exceeded reports, once, that the configuration is too large. The loader then stops reading it.
func (c *collector) exceeded(src *tree.Source, message string) {
	if !c.full {
		c.full = true
		c.Fail(tree.InFile(src.Name), "", message, "run several agents, each with a subset of the jobs")
	}
}

// result returns the diagnostics with their masked lines. Those of the cluster section stay in the order of its rules,
// general ones first.
func (c *collector) result(cluster tree.Pos) Diagnostics {
	return c.Result(maskedLine, diag.Section{Key: "cluster", At: cluster})
}
