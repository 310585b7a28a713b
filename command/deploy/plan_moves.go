package deploy

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// jobMove says that a job gets the state of another chain. Its waiting work stays behind, and is recorded as removed.
type jobMove struct {
	Name    string   `json:"name"`
	From    string   `json:"from"` // a chain has the lowest name among its first jobs
	To      string   `json:"to"`
	Dropped api.Work `json:"dropped,omitzero"`
}

// chainNames returns the chain of each job.
func chainNames(jobs []config.Definition) map[string]string {
	return jobspec.ChainNames(lists.Map(jobs, func(d config.Definition) *jobspec.Job { return d.Job }))
}

// movesOf returns the current jobs that chains puts into another chain, by name. A chain whose first job is renamed
// stays the same chain.
func movesOf(current *api.Definitions, chains map[string]string, jobs []config.Definition) (moves []jobMove) {
	formerName := make(map[string]string)
	for _, d := range jobs {
		formerName[d.Job.Name] = d.Job.RenamedFrom
	}
	for _, d := range current.Jobs {
		next, stays := chains[d.Name]
		if stays && next != d.Chain && formerName[next] != d.Chain && !slices.Contains(current.HostJobs, d.Chain) { // the files lack the host's jobs
			moves = append(moves, jobMove{Name: d.Name, From: d.Chain, To: next, Dropped: d.Work})
		}
	}
	slices.SortFunc(moves, func(a, b jobMove) int { return strings.Compare(a.Name, b.Name) })
	return moves
}

func printMoves(e base.Env, moves []jobMove) {
	if len(moves) == 0 {
		return
	}
	for _, m := range moves {
		e.Printf("> %s moves from the chain %s to %s\n", render.Plain(m.Name), render.Plain(m.From), render.Plain(m.To))
		printDropped(e, m.Dropped)
	}
	e.Printf("\nWhen a job moves to a different chain, its waiting runs are recorded as removed, and their rounds end.\n")
	e.Printf("Let those rounds finish first, or continue each round afterwards with %s JOB -at TIME,\n", e.Addressed("yacron2 chain retry"))
	e.Printf("or, for an approval step, with %s JOB -again -at TIME.\n\n", e.Addressed("yacron2 chain approve"))
}

// printDropped says what work a job loses, if any.
func printDropped(e base.Env, w api.Work) {
	if w != (api.Work{}) {
		e.Printf("    DROPS %s\n", render.Join(", ", render.If(w.Backlog > 0, "a backlog of "+render.Count(int(w.Backlog), "firing")),
			render.If(w.Retries > 0, render.Count(w.Retries, "pending retry attempt")), render.If(w.Rounds > 0, "its work in "+render.Count(w.Rounds, "open round"))))
	}
}
