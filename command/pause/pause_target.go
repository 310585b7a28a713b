package pause

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/shell"
)

// pauseTarget holds the options that select the jobs and nodes of a pause.
type pauseTarget struct {
	hasPatterns bool // the selection has more than names of jobs
	all         bool
	everywhere  bool
	node        string // "": the connected one
}

func pauseFlags(c *base.Command) *pauseTarget {
	t, flags := &pauseTarget{}, c.Flags
	c.AddSelection()
	flags.Toggle("all", "All jobs, on all nodes of the cluster.", func(all bool) {
		if t.all = all; all {
			c.Selecting.Patterns = append(c.Selecting.Patterns, "*")
		}
	})
	flags.List(&c.Selecting.Patterns, "match", "All jobs whose names match the `PATTERN`, on all nodes; * stands for any text. Can be repeated.")
	flags.Toggle("cluster", "Apply to all nodes, including those that are down and return later. This is the default; -cluster=false means the connected node only.", func(on bool) { t.everywhere = on })
	flags.StringVar(&t.node, "node", "", "Apply to this `NODE` only.")
	return t
}

// isForOneNode reports whether the options limit the change to one node.
func (t *pauseTarget) isForOneNode(c *base.Command) bool {
	return c.Flags.Given("node") || c.Flags.Given("cluster") && !t.everywhere
}

// locate points the client to the node that has the selected job.
func (t *pauseTarget) locate(ctx context.Context, c *base.Command) (err error) {
	if t.node == "" && !c.Flags.Given("cluster") {
		t.everywhere = true
	}
	switch {
	case t.node == "" && c.Flags.Given("node"): // An unset shell variable must not widen the change.
		return base.Usagef("-node is empty")
	case t.node != "" && (t.everywhere || t.hasPatterns):
		return base.Usagef("-node cannot be combined with -cluster, -all, -label or a pattern")
	case c.Job == "":
	case !t.everywhere:
		t.node, err = lookup.ChooseNamedNode(ctx, c, t.node)
	default: // the pause covers all jobs of that name, so any host that has one will do
		if jobs := lookup.Namesakes(ctx, c, ""); len(jobs) > 0 {
			c.Client = c.Client.OnNode(jobs[0].Host)
		}
	}
	return err
}

// warnOtherNodes warns if a job that the nodes share was paused on only one of them.
func (t *pauseTarget) warnOtherNodes(ctx context.Context, c *base.Command) {
	cluster, _ := c.Client.Cluster(ctx) // the job is paused in any case
	job, _ := c.Client.Job(ctx, c.Job)
	if cluster.Enabled && job.Host == "" {
		c.Warnf("the other nodes are not paused, only %s: %s pauses the job on all nodes", cmp.Or(t.node, cluster.NodeName), shell.Command("pause", c.Job))
	}
}

// forEach returns an action that calls change once for each name or pattern on the command line. For the name of a job, the
// parameter pattern is "", and c.Job holds the name. The parameter jobs describes the selected jobs for messages.
func (t *pauseTarget) forEach(c *base.Command, change func(ctx context.Context, pattern, jobs string) error) base.Action {
	return func(ctx context.Context) error {
		switch {
		case slices.Contains(c.Selecting.Patterns, ""):
			return base.Usagef("-match is empty")
		case t.all && len(c.Args) > 0:
			return base.Usagef("a job name cannot be combined with -all")
		case c.Selection.IsAll():
			return base.Usagef("specify a job, a pattern, -label or -all")
		}
		names := make(map[string]bool)
		for _, text := range targetPatterns(c) {
			names[text] = namesOneJob(ctx, c, text)
			t.hasPatterns = t.hasPatterns || !names[text]
		}
		given := *t
		return changeEach(ctx, c, targetPatterns(c), func(text string) error {
			*t, c.Job = given, ""
			if !names[text] {
				return change(ctx, text, render.Plain(view.MatchText(view.TargetOf(text, c.Labels()))))
			}
			c.Job = text
			err := change(ctx, "", render.Plain(c.Job))
			if api.CodeOf(err) == api.CodeAskVoter && t.everywhere {
				return c.Explain(err).WithHint("to act only on this worker, give its name with -node")
			}
			return err
		})
	}
}

// namesOneJob reports whether a pause is about one job instead of a pattern. The name of a job can contain *.
func namesOneJob(ctx context.Context, c *base.Command, text string) bool {
	switch {
	case len(c.Selection.Labels) > 0 || !slices.Contains(c.Args, text):
		return false
	case !jobset.IsPattern(text):
		return true
	}
	return lookup.IsJob(ctx, c, text)
}

// planned returns the planned pause of the selected jobs that begins at a time.
func (t *pauseTarget) planned(c *base.Command, pattern string, from time.Time) (api.PlannedPeriod, error) {
	if t.isForOneNode(c) {
		return api.PlannedPeriod{}, base.Usagef("a planned pause applies to all nodes, so -from cannot be limited to one node").
			WithHint("to take a node out of service, use yacron2 node drain; to stop its alerts, use yacron2 silence -node")
	}
	return api.PlannedPeriod{Kind: api.PlannedPause, Job: c.Job, Match: pattern, Labels: c.Labels(), From: api.At(from)}, nil
}
