package config

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Bounds of the section limits.
const (
	maxLimits    = 1000 // in one configuration
	maxSlots     = 100
	maxLimitName = 32 // bytes
	maxUses      = 8  // of one job
)

var limitName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9_.-]*$`)

// definedLimits are the entries of all sections `limits`, by name.
type definedLimits map[string]definedLimit

type definedLimit struct {
	history.Limit
	at tree.Pos
}

// add adds the section `limits` of one file to those of the files before it.
func (all definedLimits) add(out *collector, section *tree.Node) {
	for _, e := range section.Entries {
		key := "limits." + e.Key
		if first, ok := all[e.Key]; ok {
			out.Fail(e.Pos, key, "duplicate limit "+diag.Quote(e.Key)+", first defined at "+fileLine(first.at), "keep one of the two")
			continue
		}
		if len(all) == maxLimits {
			out.Fail(e.Pos, "limits", "the configuration has more than "+strconv.Itoa(maxLimits)+" limits", "remove some of them")
			return
		}
		if len(e.Key) > maxLimitName || !limitName().MatchString(e.Key) {
			out.Fail(e.Pos, "limits", diag.Quote(e.Key)+" is not a valid name for a limit",
				"use 1 to "+strconv.Itoa(maxLimitName)+" of the characters A-Z a-z 0-9 _ . -, and begin with a letter or digit")
			continue
		}
		all[e.Key] = definedLimit{readLimit(out, e), e.Pos}
	}
}

// readLimit reads the number of slots, or a mapping with perNode.
func readLimit(out *collector, e tree.Entry) history.Limit {
	limit := history.Limit{Name: e.Key, PerNode: e.Value.Kind == tree.Mapping}
	n := cmp.Or(e.Value.Get("perNode"), e.Value)
	slots, isNumber := intOf(n)
	limit.Slots = slots
	isReported := n.Kind != tree.Scalar || n.Bad || limit.PerNode && !isNumber // by the parser or the checker
	if !isReported && (slots < 1 || slots > maxSlots) {
		out.Fail(n.Pos, "limits."+e.Key, "the limit "+e.Key+" must be 1 to "+strconv.Itoa(maxSlots)+", not "+diag.Quote(n.Text),
			"write how many jobs may use this limit at the same time")
	}
	return limit
}

// uses resolves the limits that the job names. An approval runs no command and needs no slot.
func (b *jobBuilder) uses() {
	n := b.all.Get("uses")
	switch {
	case n == nil || len(n.Items) == 0 || b.job.Approval:
		return
	case len(n.Items) > maxUses:
		b.Fail(n.Pos, "uses", "a job can use at most "+strconv.Itoa(maxUses)+" limits", "remove some of them")
		return
	}
	for _, item := range n.Items {
		limit, known := b.limits[item.Text]
		switch {
		case item.Kind != tree.Scalar || item.Bad:
		case !known && b.lacksVersion:
			b.awaitVersion(b.rawJob, item.Pos, "uses", "it uses the unknown limit "+diag.Quote(item.Text))
		case !known:
			b.Fail(item.Pos, "uses", "unknown limit "+diag.Quote(item.Text), suggest(b.collector, item.Text, b.limits, "define the limit under the top-level key limits, with its number of slots"))
		case slices.Contains(b.job.Uses, limit.Limit):
			b.Fail(item.Pos, "uses", diag.Quote(item.Text)+" is listed twice", "remove one of them")
		case b.job.Local && !limit.PerNode:
			b.Fail(item.Pos, "uses", "a Local job cannot use the shared limit "+diag.Quote(item.Text)+": it runs on its own host, without the cluster",
				"use a limit with "+tree.Spell(item, "perNode")+", set uses to [] for this job, or choose another clusterPolicy")
		case len(b.job.Uses) > 0 && b.job.Uses[0].PerNode != limit.PerNode:
			b.Fail(item.Pos, "uses", "a job cannot use both kinds of limits, and only one of "+diag.Quote(b.job.Uses[0].Name)+" and "+diag.Quote(item.Text)+" has "+tree.Spell(item, "perNode"),
				"remove one of them, or divide the work into two jobs of a chain")
		default:
			b.job.Uses = append(b.job.Uses, limit.Limit)
		}
	}
	slices.SortFunc(b.job.Uses, func(x, y history.Limit) int { return strings.Compare(x.Name, y.Name) })
}
