package control

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// checkParameters refuses values that the agent would ignore, because the job has no parameters. If the start is
// part of a round, it warns about the runs of that round that do not get the values.
func checkParameters(ctx context.Context, c *base.Command, set map[string]string, inRound bool) error {
	if len(set) == 0 {
		return nil
	}
	var chain api.Chain
	if inRound {
		chain, _ = c.Client.Chain(ctx, c.Job, time.Time{}) // the start reports errors
	}
	started := []string{c.Job}
	for _, s := range chain.Steps {
		if len(s.After) == 0 && s.Name != c.Job && c.Name == "chain run" {
			started = append(started, s.Name)
		}
	}
	started = slices.DeleteFunc(started, func(name string) bool { return name == chain.DAG })

	var unretried []string
	hasParameters := false
	for _, name := range started {
		job, err := c.Client.Job(ctx, name)
		hasParameters = hasParameters || err != nil || job.Remote || len(job.Parameters) > 0
		if !job.Polls && len(declared(job.Parameters, set)) > 0 {
			unretried = append(unretried, name)
		}
	}
	if !hasParameters {
		return base.Failf("%s has no parameters", c.Job)
	}
	if len(chain.Steps) > 1 && len(unretried) > 0 {
		c.Warnf("-set applies to one attempt of %s: a failure is not retried", strings.Join(unretried, ", "))
	}
	warnOfDefaults(c, &chain, started, set)
	return nil
}

// warnOfDefaults names the later steps that have a parameter in set, but do not receive its value.
func warnOfDefaults(c *base.Command, chain *api.Chain, started []string, set map[string]string) {
	runs := slices.Clone(started)
	for _, s := range chain.Steps {
		if !slices.ContainsFunc(s.After, func(name string) bool { return slices.Contains(runs, name) }) {
			continue
		}
		runs = append(runs, s.Name)
		for _, p := range s.Parameters {
			if _, isSet := set[p.Name]; isSet && p.From == "" {
				c.Warnf("%s uses its default for %s: add from to that parameter to pass the value on", s.Name, p.Name)
			}
		}
	}
}

// declared returns the values in set that belong to one of the parameters.
func declared(parameters []api.Parameter, set map[string]string) map[string]string {
	values := make(map[string]string)
	for _, p := range parameters {
		if value, isSet := set[p.Name]; isSet {
			values[p.Name] = value
		}
	}
	return values
}

// valuesForRepeat divides the values of -set among the jobs to repeat. It checks that no value is left over and that none
// is lacking, so that a mistake repeats none of the jobs. It adds and prints the values of the earlier start.
func valuesForRepeat(ctx context.Context, c *base.Command, steps []api.Step, set map[string]string) (map[string]map[string]string, error) {
	byJob, unused := make(map[string]map[string]string), maps.Clone(set)
	var inherited []inheritance
	var lacking error
	for _, s := range steps {
		if isTrial(&s) { // The agent knows the round's own values.
			s.Run = nil
		}
		earlier := view.StartValues(s.Run)
		if len(set)+len(earlier.Set)+len(earlier.Unknown) == 0 {
			continue
		}
		job, err := c.Client.Job(ctx, s.Name) // A repeat uses the current definition.
		if err != nil {
			return nil, err
		}
		inherited = append(inherited, inheritanceOf(&job, s.Run, set))
		byJob[s.Name] = declared(job.Parameters, earlier.Set)
		maps.Copy(byJob[s.Name], declared(job.Parameters, set))
		for _, p := range job.Parameters {
			delete(unused, p.Name)
			if _, isSet := set[p.Name]; !isSet && slices.Contains(earlier.Unknown, p.Name) && lacking == nil {
				lacking = base.Failf("%s was started with a value for %s that is secret or no longer known", s.Name, p.Name).
					WithHint("set it again, as in -set %s=VALUE", p.Name)
			}
		}
	}
	if len(unused) > 0 {
		names := lists.Map(steps, func(s api.Step) string { return s.Name })
		return nil, base.Failf("%s is not a parameter of %s", slices.Min(slices.Collect(maps.Keys(unused))), strings.Join(names, " or ")).
			WithHint("-set applies to the jobs at which the repeat begins, and -from selects a different job")
	}
	if lacking != nil {
		return nil, lacking
	}
	for _, i := range inherited {
		printInheritance(c, i)
	}
	return byJob, nil
}
