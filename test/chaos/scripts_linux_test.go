package chaos

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// executionsFile gets a line with the fields of a judge.Execution from each run of the scripted job.
const executionsFile = "executions"

// hasScript reports whether the jobs are applied, and all agents know the key script.
func (s setup) hasScript() bool { return s.apply && !s.Upgrades }

// scriptedJob returns a job whose runs last longer than the pause between two applies.
func scriptedJob() job {
	return job{
		Job:    judge.Job{Name: judge.ScriptedJob, Period: 3 * time.Second, Retries: 1, Lasts: applyEvery + time.Second/5},
		fails:  "s % 4 == 1 && a == 1",
		script: `trap 'echo "$YACRON2_RUN_ID $stamp $(cat "$YACRON2_FILES/stamp")" >>` + executionsFile + `' EXIT`,
		more:   object{"script": "scripted.sh", "files": []string{"stamp"}},
	}
}

// writeScript writes the files of the scripted job for one deployment.
func (r *run) writeScript(dir, stamp string) {
	script := "#!/bin/sh\nstamp=" + stamp + "\n" + scriptedJob().command()
	r.must(os.WriteFile(filepath.Join(dir, "scripted.sh"), []byte(script), 0o600))
	r.must(os.WriteFile(filepath.Join(dir, "stamp"), []byte(stamp), 0o600))
}

// collectStamps adds the notes of the newest versions to the evidence, if the node answers.
func (r *run) collectStamps(n *testcluster.Node) {
	ctx, cancel := context.WithTimeout(r.ctx, 5*time.Second)
	defer cancel()
	status, _ := n.Client.ApplyStatus(ctx) // A later answer has the same versions.
	r.withEvidence(func(e *judge.Evidence) {
		if e.Stamps == nil {
			e.Stamps = map[int64]string{}
		}
		for _, v := range status.Versions {
			e.Stamps[v.Version] = v.Note
		}
	})
}

// executions returns what the runs of the scripted job have written so far.
func (r *run) executions() (all []judge.Execution) {
	text, _ := os.ReadFile(r.file(executionsFile)) // Most setups do not have the job.
	for line := range strings.Lines(string(text)) {
		if fields := strings.Split(strings.TrimSuffix(line, "\n"), " "); strings.HasSuffix(line, "\n") {
			all = append(all, judge.Execution{ID: fields[0], Script: fields[1], File: fields[2]})
		}
	}
	return all
}
