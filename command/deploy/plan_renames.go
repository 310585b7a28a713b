package deploy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// keyRenamedFrom is the key of a job that names its predecessor.
const keyRenamedFrom = "renamedFrom"

// checkNewRenames returns an error if the agent would refuse a rename.
func checkNewRenames(current *api.Definitions, next []config.Definition) error {
	for _, d := range next {
		isFormer := func(job api.Definition) bool { return job.Name == d.Job.RenamedFrom }
		if config.RenameMovesFirings(d.Job) && slices.ContainsFunc(current.Jobs, isFormer) {
			problem := d.MovedFirings()
			return base.Failf("%s: job %q: %s", problem.Position(), problem.Job, problem.Message).WithHint("%s", problem.Hint)
		}
	}
	return nil
}

// addRenames links each removed job to the job that names it in renamedFrom. For the other removed jobs, it suggests
// that key if exactly one of them is equal to exactly one added job.
func (p *Plan) addRenames(current *api.Definitions, next []config.Definition) {
	added := make(map[string][]*jobChange) // by jobSignature
	for _, d := range next {
		change, former := p.changeOf(d.Job.Name), p.changeOf(d.Job.RenamedFrom)
		switch {
		case former != nil:
			former.RenamedTo, former.Dropped = d.Job.Name, api.Work{}
		case change != nil && change.Action == actionAdd && d.Job.Entry == nil: // a crontab cannot have the key
			signature := jobSignature(lists.Map(d.Settings, func(s config.Setting) api.DefinedValue { return api.DefinedValue{Key: s.Key, Text: s.Text} }))
			added[signature] = append(added[signature], change)
			change.inHCL = strings.HasSuffix(d.Origin.File, ".hcl")
		}
	}

	removed := make(map[string][]string)
	for _, d := range current.Jobs {
		if change := p.changeOf(d.Name); change != nil && change.Action == actionRemove && change.RenamedTo == "" {
			signature := jobSignature(d.Values)
			removed[signature] = append(removed[signature], d.Name)
		}
	}
	for signature, names := range removed {
		if len(names) == 1 && len(added[signature]) == 1 {
			added[signature][0].Resembles = names[0]
		}
	}
}

// jobSignature is equal for two jobs that differ only in job names. It cannot tell secrets apart.
func jobSignature(values []api.DefinedValue) string {
	var b strings.Builder
	for _, v := range values {
		namesJobs := v.Key == keyRenamedFrom || v.Key == "after" || strings.HasSuffix(v.Key, "].from")
		if !namesJobs {
			fmt.Fprintf(&b, "%q %q\n", v.Key, v.Text)
		}
	}
	return b.String()
}

// printRename says what a renamed job keeps, or suggests renamedFrom.
func printRename(e base.Env, j jobChange) {
	if j.RenamedTo != "" {
		e.Printf("    is renamed to %s, which\n    KEEPS its runs, their output and its pending work\n", render.Plain(j.RenamedTo))
		printMarks(e, "KEEPS", j.Keeps, "")
	}
	if j.Resembles == "" {
		return
	}
	key := fmt.Sprintf("renamedFrom: %q", j.Resembles)
	if j.inHCL {
		key = fmt.Sprintf("renamed_from = %q", j.Resembles)
	}
	e.Printf("    If this job replaces %s, add %s to keep its runs, pending work, pauses and silences.\n", render.Plain(j.Resembles), key)
}
