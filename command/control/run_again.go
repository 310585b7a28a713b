package control

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// checkRepeat prints the values that -again takes from earlier runs of some firings. It returns an error instead if it is
// not clear whether the user wants these values.
func (c *jobRun) checkRepeat(ctx context.Context, firings ...time.Time) error {
	if !c.again {
		return nil
	}
	job, err := c.Client.AllNodes().Job(ctx, c.Job)
	if err != nil {
		return err
	}
	found, err := findInheritances(ctx, c.Command, &job, c.nodeOfRepeat(ctx, &job), firings, c.set)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(found, inheritance.isAmbiguous) {
		return c.refuseRepeat(found, len(firings))
	}

	for _, i := range found {
		printInheritance(c.Command, i)
	}
	for _, r := range job.RunningOn { // The API shows the values of a run only after its end.
		if r.Trigger == "manual" && canInherit(&job, c.set) && slices.ContainsFunc(firings, r.Firing.Equal) {
			c.Warnf("a manual run of %s is still in progress: the repeat keeps any values that were set for that run", render.Instant(r.Firing))
		}
	}
	chain, _ := c.Client.Chain(ctx, c.Job, time.Time{}) // This agent cannot show the chain of another host's job.
	return printLaterInheritances(ctx, c.Command, &chain, []string{c.Job}, firings)
}

// nodeOfRepeat returns the node whose earlier runs count for a repeat, or "" if the runs of all nodes count.
func (c *jobRun) nodeOfRepeat(ctx context.Context, job *api.Job) string {
	if job.Host != "" || !lookup.RunsOnEachNode(job) {
		return job.Host
	}
	if c.node != "" && c.node != api.OwnerNode {
		return c.node
	}
	cluster, _ := c.Client.Cluster(ctx) // the start reports an error
	startsHere := cluster.Enabled && election.Selector(job.Nodes).Matches(cluster.NodeName, cluster.Tags)
	return render.If(startsHere, cluster.NodeName)
}

// refuseRepeat returns an error with two commands: one repeats the earlier values, and one uses the defaults. found must
// contain an ambiguous entry, and firings is the number of firings that the user has selected.
func (c *jobRun) refuseRepeat(found []inheritance, firings int) error {
	first := found[slices.IndexFunc(found, inheritance.isAmbiguous)]
	same := maps.Clone(first.values)
	defaults := make(map[string]string)
	var lacking []string
	allAlike := len(found) == firings
	for _, i := range found {
		allAlike = allAlike && maps.Equal(i.values, first.values)
		for name := range i.values {
			if value, ok := defaultOf(i.job, name); ok {
				defaults[name] = value
			} else {
				lacking = append(lacking, name)
			}
		}
	}

	recorded := view.StartValues(first.run)
	hidden := slices.DeleteFunc(slices.Clone(recorded.Unknown), func(name string) bool {
		_, isGiven := c.set[name]
		return isGiven || name == history.AllUnknown
	})
	for name, value := range c.set {
		if isPublic(first.job, recorded, name, value) {
			same[name], defaults[name] = value, value
		} else {
			hidden = append(hidden, name)
		}
	}

	oneFiring := []string{"-at", first.run.Firing.UTC().Format(time.RFC3339)}
	selected := oneFiring
	if c.at.IsZero() {
		selected = append(boundOption("-from", c.from), boundOption("-to", c.to)...)
	}
	refusal := base.Failf("the run of %s succeeded with %s: say which values the repeat should use", render.Instant(first.run.Firing), first.options())
	if allAlike {
		refusal = refusal.WithHint("with the same values: %s", c.repeatCommand(selected, setOptions(same, hidden)))
	} else {
		refusal = refusal.WithHint("with the same values, for that firing only: %s", c.repeatCommand(oneFiring, setOptions(same, hidden)))
	}
	label := "the defaults"
	if len(lacking) > 0 {
		label = "different values"
	}
	return refusal.WithHint("with %s: %s", label, c.repeatCommand(selected, setOptions(defaults, append(lacking, hidden...))))
}

// isPublic reports whether a value from the command line is known not to be secret. The API does not say which parameters
// are marked as secret, but it shows neither their recorded values nor their defaults.
func isPublic(job *api.Job, recorded api.Values, name, value string) bool {
	if value == recorded.Set[name] {
		return true
	}
	variable := jobspec.EnvVar{Key: name, Value: value}
	if len(variable.Secrets()) > 0 {
		return false
	}
	_, isRecorded := recorded.Set[name]
	return isRecorded || slices.ContainsFunc(job.Parameters, func(p api.Parameter) bool {
		showsDefault := p.Default != "" && p.Default != "***"
		return p.Name == name && (showsDefault || slices.Contains(p.Values, value))
	})
}

func (c *jobRun) repeatCommand(firings, set []string) string {
	options := append(slices.Clone(firings), "-again")
	if c.node != "" && c.Flags.Given("node") {
		options = append(options, "-node", c.node)
	}
	return c.commandLine(options, set)
}

// boundOption returns the arguments that give a bound to an option, or none if the bound is zero.
func boundOption(name string, b *timetext.Bound) []string {
	if b.IsZero() {
		return nil
	}
	return []string{name, b.String()}
}
