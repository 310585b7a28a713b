package deploy

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// PlanCommand defines "yacron2 plan".
func PlanCommand(c *base.Command) base.Action {
	c.Describe("Show how files would change the jobs", "[options] PATH...", `
Compares the jobs in a directory, or in files, with those of the connected
agent. Lists the jobs that would be added, changed or removed, how their next
firings would move, what work would be dropped, and which pauses, silences and
problems would end. Nothing is sent to the agent.
For a value with several lines, it shows the changed lines, or both versions in
full if they have more than 2,000 lines. With the scope admin, it also shows the
changed lines of scripts and files, except for private keys and .env files.
Otherwise it shows their sizes.

It also shows changes of onProblem and heartbeat, the jobs whose alerts move to
a different route, and the routes that match no job.

Other sections, and the contents of env_file and fromFile, are not compared.
Possible secrets appear as ***. Comparing them needs the scope operate.

Exit codes: 0 success, 1 invalid files or the request failed, 2 invalid usage.`)
	detailed := c.Flags.Bool(base.DetailedExitcode, false, "Exit with 0 for no change, 2 for changes, and 1 for any error, including invalid usage.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		if len(c.Args) == 0 {
			return base.Usagef("a directory is required")
		}
		current, err := c.Client.Definitions(ctx)
		if err != nil {
			return err
		}
		var jobs []config.Definition
		var alerts config.AlertSections
		sources := sourcesFor(&current)
		sources.Alerts = &alerts
		if current.Apply {
			jobs, err = defineApplied(ctx, c, &current, sources)
		} else {
			jobs, err = defineJobs(c, sources)
		}
		if err != nil {
			return err
		}
		p, err := makePlan(ctx, c, &current, jobs, alerts)
		if err = c.Show(p, err, func() { printPlan(c.Env, p) }); err == nil && *detailed && !p.isEmpty() {
			return base.ExitCode(base.ExitNo)
		}
		return err
	}
}

// agentHost is this machine in the time zone of an agent.
type agentHost struct {
	config.System
	zone string
}

func (h agentHost) LocalZone() (string, error) { return cmp.Or(h.zone, "UTC"), nil }

// sourcesFor returns the settings with which files are read for an agent.
func sourcesFor(current *api.Definitions) config.Sources {
	return config.Sources{Host: agentHost{zone: current.Timezone}, CheckTemplate: report.CheckTemplate}
}

// defineJobs reads the jobs in the command's arguments, as an agent would from its own configuration.
func defineJobs(c *base.Command, sources config.Sources) ([]config.Definition, error) {
	var s base.Source
	if err := s.Resolve(c); err != nil {
		return nil, err
	}
	sources.Dirs, sources.Files = s.ConfigDirs, s.ConfigFiles
	jobs, diags := config.Define(sources)
	return jobs, diagnosed(c.Env, diags)
}

// defineApplied is defineJobs for an agent with an apply section.
func defineApplied(ctx context.Context, c *base.Command, current *api.Definitions, sources config.Sources) ([]config.Definition, error) {
	files, jobs, _, err := pack(c, sources)
	if err != nil {
		return nil, err
	}
	if err := config.CheckProject(current.Project, files); err != nil {
		c.Warnf("%v", err)
	}
	if err := checkOlderMembers(ctx, c.Client, current, files); err != nil {
		c.Warnf("%v", err)
	}
	return jobs, nil
}

// pack reads the directories that are the command's arguments, as a version to apply.
func pack(c *base.Command, sources config.Sources) (*config.Bundle, []config.Definition, config.Diagnostics, error) {
	for _, path := range c.Args {
		if info, err := os.Stat(path); err == nil && !info.IsDir() {
			return nil, nil, nil, base.Usagef("%s must be a directory, because the agent has an apply section", path)
		}
	}
	bundle, jobs, diags := config.Pack(c.Args, sources)
	_ = diags.LeftOut().Render(c.Stderr)
	return bundle, jobs, diags, diagnosed(c.Env, diags)
}

// diagnosed returns the errors of some files, or else prints their warnings.
func diagnosed(e base.Env, diags config.Diagnostics) error {
	if diags.HasErrors() {
		return diags
	}
	_ = diags.Warnings().Render(e.Stderr)
	return nil
}

// Plan is the JSON output of plan.
type Plan struct {
	Node    string      `json:"node"` // the connected agent
	Added   int         `json:"added"`
	Changed int         `json:"changed"`
	Removed int         `json:"removed"`
	Jobs    []jobChange `json:"jobs"` // by name
	Moved   []jobMove   `json:"moved,omitempty"`

	Alerts       []sectionChange `json:"alerts,omitempty"`
	Rerouted     []routeMove     `json:"rerouted,omitempty"`
	UnusedRoutes []string        `json:"unused_routes,omitempty"`

	// Uncompared counts the secrets that both sides have, and that the token may not compare.
	Uncompared int `json:"uncompared,omitempty"`
}

// isEmpty reports whether the plan changes nothing that could be compared.
func (p *Plan) isEmpty() bool { return len(p.Jobs)+len(p.Alerts)+len(p.Rerouted) == 0 }

// changeOf returns the change of a job, or nil.
func (p *Plan) changeOf(name string) *jobChange {
	i, found := slices.BinarySearchFunc(p.Jobs, name, func(j jobChange, name string) int { return strings.Compare(j.Name, name) })
	if !found {
		return nil
	}
	return &p.Jobs[i]
}

// namesWith returns the names of the jobs that get an action.
func (p *Plan) namesWith(action string) (names []string) {
	for _, j := range p.Jobs {
		if j.Action == action {
			names = append(names, j.Name)
		}
	}
	return names
}

// jobChange is what a plan does to one job.
type jobChange struct {
	Name       string        `json:"name"`
	Action     string        `json:"action"` // add, change or remove
	Keys       []keyChange   `json:"keys,omitempty"`
	NextBefore []api.Instant `json:"next_before,omitempty"` // both are absent if they are equal
	NextAfter  []api.Instant `json:"next_after,omitempty"`
	Dropped    api.Work      `json:"dropped,omitzero"`
	Ends       jobMarks      `json:"ends,omitzero"`
	Keeps      jobMarks      `json:"keeps,omitzero"`   // these pass to RenamedTo
	Unless     string        `json:"unless,omitempty"` // describes an exception from Ends

	RenamedTo string `json:"renamed_to,omitempty"` // the job that names this removed job in renamedFrom
	Resembles string `json:"resembles,omitempty"`  // a removed job of which this added job is probably the new name

	inHCL bool // the added job is in an HCL file
}

// The values of jobChange.Action.
const (
	actionAdd    = "add"
	actionChange = "change"
	actionRemove = "remove"
)

// keyChange is a key whose value changes. null stands for the built-in default.
type keyChange struct {
	Key    string  `json:"key"`
	Before *string `json:"before"`
	After  *string `json:"after"`
	// Lines is the lineDifference of a file. Before and After are then the sizes of the file.
	Lines []string `json:"lines,omitempty"`
}

// makePlan compares jobs with those of the agent, and warns about what the result leaves out.
func makePlan(ctx context.Context, c *base.Command, current *api.Definitions, jobs []config.Definition, alerts config.AlertSections) (Plan, error) {
	own := make(map[string]bool, len(current.HostJobs))
	for _, name := range current.HostJobs {
		own[name] = true
	}
	if i := slices.IndexFunc(jobs, func(d config.Definition) bool { return own[d.Job.Name] }); i >= 0 {
		return Plan{}, base.Failf("node %s has a job %q in its own configuration", current.Node, jobs[i].Job.Name).
			WithHint("define the job either in the host's configuration or in the applied files, not in both")
	}
	if i := slices.IndexFunc(jobs, func(d config.Definition) bool { return own[d.Job.RenamedFrom] }); i >= 0 {
		return Plan{}, base.Failf("job %q is renamed from %q, which node %s still has in its own configuration", jobs[i].Job.Name, jobs[i].Job.RenamedFrom, current.Node).
			WithHint("remove the job from the host's configuration first")
	}
	if err := checkNewRenames(current, jobs); err != nil {
		return Plan{}, err
	}
	explainPlacement(c.Env, current.Members, jobs)
	p := compareJobs(current, jobs)
	addFileDifferences(ctx, c, &p, jobs)
	planAlerts(c, &p, current, jobs, alerts)
	if p.Uncompared > 0 {
		c.Warnf("%s of variables and secrets could not be compared: comparing them needs the scope operate", render.Count(p.Uncompared, "value"))
	}
	warnOfEndedSchedules(c.Env, p, jobs, current.Now.Time)
	addEnds(ctx, c, &p, current, jobs)
	others, _ := c.Client.Differences(ctx) // only for the warning
	for _, d := range others {
		c.Warnf("this plan is for node %s, and node %s has different jobs: yacron2 members lists the differences", current.Node, d.Node)
	}
	return p, nil
}

// compareJobs returns the changes that turn the current jobs into the given jobs.
func compareJobs(current *api.Definitions, jobs []config.Definition) Plan {
	p := Plan{Node: current.Node, Jobs: []jobChange{}}
	gone := make(map[string]api.Definition, len(current.Jobs))
	for _, d := range current.Jobs {
		gone[d.Name] = d
	}
	chains := chainNames(jobs)
	p.Moved = movesOf(current, chains, jobs)
	staying := map[string]bool{} // chains
	for _, d := range jobs {
		before, known := gone[d.Job.Name]
		delete(gone, d.Job.Name)
		staying[chains[d.Job.Name]] = true
		after := describe.Definition(d, current.Now.Time, current.Salt, true)
		change := jobChange{Name: after.Name, Action: actionChange, Keys: p.compareKeys(before.Values, after.Values)}
		if !slices.EqualFunc(before.Next, after.Next, func(a, b api.Instant) bool { return a.Equal(b.Time) }) {
			change.NextBefore, change.NextAfter = before.Next, after.Next
		}
		switch {
		case !known:
			p.Added, change.Action = p.Added+1, actionAdd
		case len(change.Keys) == 0:
			continue
		default:
			p.Changed, change.Dropped = p.Changed+1, dropped(before.Work, d.Job, change.Keys)
		}
		p.Jobs = append(p.Jobs, change)
	}
	for _, d := range gone {
		if staying[d.Chain] && valueOf(d, "after") != "" {
			d.Work = api.Work{} // a removed step stays in the open rounds of its chain
		}
		p.Removed, p.Jobs = p.Removed+1, append(p.Jobs, jobChange{Name: d.Name, Action: actionRemove, NextBefore: d.Next, Dropped: d.Work})
	}
	slices.SortFunc(p.Jobs, func(a, b jobChange) int { return strings.Compare(a.Name, b.Name) })
	p.addRenames(current, jobs)
	return p
}

// compareKeys returns the keys whose values differ. Keys that are no longer set come last.
func (p *Plan) compareKeys(before, after []api.DefinedValue) (changes []keyChange) {
	unset := make(map[string]*api.DefinedValue, len(before))
	for i := range before {
		unset[before[i].Key] = &before[i]
	}
	for _, v := range after {
		old := unset[v.Key]
		delete(unset, v.Key)
		switch {
		case old == nil:
			changes = append(changes, keyChange{Key: v.Key, After: &v.Text})
		case old.Secret && old.Sum == "" && old.Text == v.Text:
			p.Uncompared++
		case old.Sum != v.Sum || v.Sum == "" && old.Text != v.Text:
			changes = append(changes, keyChange{Key: v.Key, Before: &old.Text, After: &v.Text})
		}
	}
	for _, v := range before {
		if unset[v.Key] != nil {
			changes = append(changes, keyChange{Key: v.Key, Before: &v.Text})
		}
	}
	return changes
}

// dropped returns the part of a job's work that is lost when some of its keys change.
func dropped(work api.Work, next *jobspec.Job, keys []keyChange) api.Work {
	switch {
	case !next.Enabled:
		return work
	case !slices.ContainsFunc(keys, func(k keyChange) bool { return k.Key == "onMissed" || strings.HasPrefix(k.Key, "uses.") }):
	case next.OnMissed == jobspec.MissedRunOnce:
		return api.Work{Backlog: max(work.Backlog-1, 0)}
	case next.OnMissed == jobspec.MissedSkip && len(next.Uses) == 0:
		return api.Work{Backlog: work.Backlog}
	}
	return api.Work{}
}

func printPlan(e base.Env, p Plan) {
	if p.isEmpty() {
		e.Printf("No changes: node %s already has these jobs.\n", render.Plain(p.Node))
		return
	}
	signs := map[string]string{actionAdd: "+", actionChange: "~", actionRemove: "-"}
	for _, j := range p.Jobs {
		e.Printf("%s %s\n", signs[j.Action], render.Plain(j.Name))
		printKeys(e, j.Keys, j.Action == actionAdd)
		switch before, after := instantsText(j.NextBefore), instantsText(j.NextAfter); {
		case before == after:
		case j.Action == actionAdd:
			e.Printf("    next firings: %s\n", after)
		default:
			e.Printf("    next firings: %s\n               -> %s\n", before, after)
		}
		printDropped(e, j.Dropped)
		printMarks(e, "ENDS", j.Ends, j.Unless)
		printRename(e, j)
		e.Printf("\n")
	}
	printMoves(e, p.Moved)
	printAlertChanges(e, p)
	e.Printf("Plan: %d to add, %d to change, %d to remove.%s\n", p.Added, p.Changed, p.Removed, render.If(len(p.Alerts) > 0, " The settings for alerts change."))
}

// printKeys prints changed keys. isNew leaves out their former values.
func printKeys(e base.Env, keys []keyChange, isNew bool) {
	for _, k := range keys {
		before, after := settingText(k.Before), settingText(k.After)
		switch {
		case k.Lines != nil:
			printDifference(e, k.Key, k.Lines)
		case k.hasSeveralLines():
			printLineDifference(e, k)
		case isNew:
			e.Printf("    %s: %s\n", render.Plain(k.Key), after)
		case before == after:
			e.Printf("    %s: %s (changed)\n", render.Plain(k.Key), after)
		default:
			e.Printf("    %s: %s -> %s\n", render.Plain(k.Key), before, after)
		}
	}
}

func settingText(text *string) string {
	if text == nil {
		return "(not set)"
	}
	return valueText(*text)
}

func instantsText(list []api.Instant) string {
	return cmp.Or(strings.Join(lists.Map(list, render.Instant), ", "), "none")
}

// checkOlderMembers returns an error if a node of the previous release keeps the files from being applied.
func checkOlderMembers(ctx context.Context, client *api.Client, current *api.Definitions, files *config.Bundle) error {
	members := current.OlderMembers
	if agent, _ := client.Version(ctx); version.Before(agent, version.Source) { // If the request fails, the nodes still check the files.
		members = []string{current.Node} // Such an agent does not list the members of its own release.
	}
	return config.CheckOlderMembers(members, files)
}
