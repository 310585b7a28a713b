//go:build linux

package releases

import (
	"maps"
	"slices"
	"strings"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func anyPath(string) bool { return true }

func isAboutRecords(path string) bool { return strings.Contains(path, "/runs?") || path == "/actions" }

// checkAnswers checks that a node shows all that its old agent has shown for some paths. It returns the new answers.
func (w *world) checkAnswers(node string, selects func(path string) bool) answers {
	old, current := w.saved.Answers[node], make(answers)
	for _, path := range slices.Sorted(maps.Keys(old)) {
		if !selects(path) {
			continue
		}
		current[path] = w.storedPart(node, path, w.get(node, path))
		for _, loss := range losses(path, w.storedPart(node, path, old[path]), current[path], isDerived) {
			w.t.Errorf("%s: %s", node, loss)
		}
		if strings.HasSuffix(path, "/runs?scope=cluster") {
			w.checkUnique(node+": "+path, convert[api.Runs](w.t, current[path]))
		}
	}
	return current
}

// isDerived reports whether a field is advice, or changes with the program or with new runs.
func isDerived(field string) bool { return field == "stats" || field == "repair" || field == "version" }

// storedPart returns the part of an answer that must survive the upgrade.
func (w *world) storedPart(node, path string, answer any) any {
	fields, _ := answer.(map[string]any)
	only := func(names ...string) any {
		part := make(map[string]any)
		for _, name := range names {
			part[name] = fields[name]
		}
		return part
	}
	isJob, isFirst := fields["enabled"] != nil, node == w.nodes[0]
	switch {
	case path == "/cluster":
		return only("roster", "drained")
	case path == jobPath("long"): // It was paused after the last answer.
		return nil
	case isJob && w.release == 2: // Its pending work may be recorded as missed; see continueWork.
		return only("paused")
	case isJob:
		return only("paused", "retry", "owed", "awaiting")
	case w.release == 2 && strings.Contains(path, "/chain?"): // It derived the states of steps, and did not store them.
		return nil
	case w.release < 4 && !isFirst && path == runsPath("chores:echo"): // It also showed the entries of other hosts.
		return nil
	case w.release == 1 && !isFirst: // Each node recorded a missed firing, and now the leader's record takes precedence.
		return only("runs")
	}
	return answer
}

// checkUnique checks that no record has been doubled.
func (w *world) checkUnique(what string, records api.Runs) {
	seen := make(map[any]bool)
	for _, r := range records.Runs {
		assert.False(w.t, seen[r.ID], "%s lists the run %s twice", what, r.ID)
		seen[r.ID] = true
	}
	for _, m := range records.Missed {
		assert.False(w.t, seen[m], "%s lists %+v twice", what, m)
		seen[m] = true
	}
}

// causes has the cause of the only run of some jobs, and the first release that ran them. Old releases stored a cause
// only as a part of other texts, or did not show it.
var causes = map[string]struct {
	since release
	cause string
}{
	"fails":       {1, "exited with code 3"},
	"complains":   {1, "exited with code 0, but wrote to standard error; set failsWhen.producesStderr: false to allow that"},
	"too-slow":    {1, "timed out after 200 ms"},
	"no-program":  {1, "not started: program /no/such/program not found"},
	"long":        {1, "the agent ended while the job was running"},
	"crontab:1":   {1, "exited with code 4"},
	"interrupted": {2, "cancelled: the agent was stopped"},
	"too-large":   {2, "out of memory: the kernel killed a process (memoryLimit is 16 MiB)"},
}

// checkResults checks what this version concludes from the old records.
func (w *world) checkResults() {
	for job, want := range causes {
		if w.release < want.since {
			continue
		}
		if runs := w.runs(job).Runs; assert.Len(w.t, runs, 1, "runs of %s", job) {
			assert.Equal(w.t, want.cause, runs[0].Cause, "cause of %s", job)
			assert.Equal(w.t, job == "too-large", runs[0].OutOfMemory, "whether %s ran out of memory", job)
		}
	}
	first := w.nodes[0]
	for _, run := range w.runs("speaks").Runs {
		var lines []string
		for _, line := range convert[api.RunOutput](w.t, w.get(first, "/jobs/speaks/runs/"+run.ID+"/output")).Lines {
			lines = append(lines, line.Stream+": "+line.Line)
		}
		assert.ElementsMatch(w.t, []string{"stdout: out ü", "stderr: err"}, lines, "output")
	}
	w.checkProblems()
	if w.release >= 11 {
		plan := convert[api.RepairPlan](w.t, w.get(first, "/repair?job=yearly&lost=true&from="+repairedFiring+"&to="+dismissedFiring))
		assert.Empty(w.t, plan.Work, "work for firings that were repaired or dismissed")
		assert.True(w.t, plan.Dismissed, "the plan should know the dismissal")
	}
}

// checkProblems checks the problems that depend on how an old run has ended, and on its parameters.
func (w *world) checkProblems() {
	problems := make(map[string]api.OpenProblem)
	for _, p := range convert[[]api.OpenProblem](w.t, w.get(w.nodes[0], "/problems")) {
		problems[p.Job] = p
	}
	assert.Equal(w.t, "failure", problems["fails"].Code, "problem of a failed run")
	assert.Equal(w.t, "lost", problems["long"].Code, "problem of a run whose agent was killed")
	assert.NotContains(w.t, problems, "cancelled", "a run that a user has cancelled is no problem")
	if w.release >= 2 {
		assert.Equal(w.t, "cancelled", problems["interrupted"].Code, "problem of a run that a stopping agent has cancelled")
		assert.Contains(w.t, problems["with-parameter"].Repair, "-set TABLE", "advice for a run with a parameter")
	}
}
