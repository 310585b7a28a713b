package judge

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
)

// These tests measure how much the checker demands. They delete work from the evidence of real runs that have passed.

var save = flag.String("save", "", "copy the evidence in this `folder` of a run to testdata")

var savedSetups = []string{"gossip3", "etcd"}

// workRules are the rules that demand the firings of Leader jobs and their retries.
var workRules = []string{NotRun, NoCatchUp, NoRetry}

func TestSavedRunsPass(t *testing.T) {
	for _, setup := range savedSetups {
		assert.Empty(t, Judge(savedEvidence(t, setup)), "findings on %s", setup)
	}
}

func TestHalfOfTheDeletedFiringsAreNoticed(t *testing.T) {
	expectHalfNoticed(t, "Leader firings", func(r Run) bool { return r.Attempt == 1 })
}

func TestHalfOfTheDeletedRetriesAreNoticed(t *testing.T) {
	expectHalfNoticed(t, "retries", func(r Run) bool { return r.Attempt > 1 })
}

// expectHalfNoticed deletes one of the selected runs at a time. It takes the runs of scheduled Leader jobs that were due
// before the last fault ended.
func expectHalfNoticed(t *testing.T, what string, selects func(Run) bool) {
	for _, setup := range savedSetups {
		t.Run(setup, func(t *testing.T) {
			all := savedEvidence(t, setup)
			var deleted, noticed int
			for _, j := range filter(all.Jobs, func(j Job) bool { return j.Policy == Leader && j.Period > 0 }) {
				e := all.onlyJob(j)
				for _, r := range filter(e.Runs, selects) {
					if !r.Firing.After(e.From) || r.Firing.After(e.Healed) {
						continue
					}
					deleted++
					if len(Judge(e.without(r))) > 0 {
						noticed++
					}
				}
			}
			t.Logf("the checker notices %d of %d deleted %s", noticed, deleted, what)
			require.Positive(t, deleted, "deleted %s", what)
			assert.GreaterOrEqual(t, 2*noticed, deleted, "twice the number of noticed %s", what)
		})
	}
}

// onlyJob returns the evidence about one job, which is quicker to judge.
func (e *Evidence) onlyJob(j Job) *Evidence {
	part := *e
	part.Jobs, part.Runs = []Job{j}, e.runsOf(j.Name)
	part.Requests = filter(e.Requests, func(q Request) bool { return q.Job == j.Name || q.Job == "" })
	return &part
}

// without returns the evidence of a cluster that has left out an attempt and the attempts after it. The cluster records a
// firing that it leaves out as missed, so that only a demand for the work can find the defect.
func (e *Evidence) without(gone Run) *Evidence {
	changed := *e
	changed.From, changed.To = gone.Firing.Add(-time.Millisecond), gone.Firing // Only this firing is judged.
	changed.Runs = filter(e.Runs, func(r Run) bool { return !r.Firing.Equal(gone.Firing) || r.Attempt < gone.Attempt })
	records := e.Shown[gone.Job]
	records.Runs = filter(records.Runs, func(r api.Run) bool { return !r.Firing.Equal(gone.Firing) || r.Attempt < gone.Attempt })
	if gone.Attempt == 1 {
		miss := api.Missed{Firing: api.At(gone.Firing), At: api.At(gone.Start), Node: gone.Node, Code: "late"}
		records.Missed = append(slices.Clip(records.Missed), miss)
	}
	changed.Shown = map[string]Records{gone.Job: records}
	changed.Final = map[string]map[string]Records{gone.Node: changed.Shown}
	return &changed
}

func savedFile(setup string) string { return filepath.Join("testdata", setup+".json.gz") }

func savedEvidence(t *testing.T, setup string) *Evidence {
	if *save != "" {
		require.NoError(t, saveEvidence(*save))
	}
	compressed, err := os.ReadFile(savedFile(setup))
	require.NoError(t, err)
	reader, err := gzip.NewReader(bytes.NewReader(compressed))
	require.NoError(t, err)
	e := new(Evidence)
	require.NoError(t, json.NewDecoder(reader).Decode(e))
	e.Setup.Rules = workRules
	return e
}

// saveEvidence copies the part of a run's evidence that the workRules read.
func saveEvidence(dir string) error {
	data, err := os.ReadFile(filepath.Join(dir, "evidence.json"))
	if err != nil {
		return err
	}
	var e Evidence
	if err := json.Unmarshal(data, &e); err != nil {
		return err
	}
	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	if err := json.NewEncoder(writer).Encode(e.essentials()); err != nil {
		return err
	}
	if err := writer.Close(); err != nil {
		return err
	}
	return os.WriteFile(savedFile(e.Setup.Name), compressed.Bytes(), 0o600)
}

// essentials returns the evidence without messages and the records of ordinary runs, and without texts that can contain
// paths or addresses.
func (e *Evidence) essentials() Evidence {
	kept := Evidence{
		Setup: e.Setup, Jobs: e.Jobs, From: e.From, Healed: e.Healed, To: e.To,
		Runs: e.Runs, Faults: e.Faults, Shown: map[string]Records{},
	}
	for _, q := range filter(e.Requests, func(q Request) bool { return q.Firing.IsZero() }) {
		if q.Error != "" {
			q.Error = "failed"
		}
		kept.Requests = append(kept.Requests, q)
	}
	for _, j := range e.Jobs {
		var records Records
		for _, m := range e.Shown[j.Name].Missed {
			if uncertain(m) {
				m.Reason = "it may have run"
			} else {
				m.Reason = ""
			}
			records.Missed = append(records.Missed, m)
		}
		for _, r := range e.Shown[j.Name].Runs {
			hasResult := r.Outcome == api.OutcomeSuccess || r.Outcome == api.OutcomeFailure
			if !hasResult || j.OnlyIfLastSucceeded {
				records.Runs = append(records.Runs, api.Run{
					ID: r.ID, Node: r.Node, Attempt: r.Attempt, Outcome: r.Outcome, Trigger: r.Trigger, FailReason: r.FailReason,
					Firing: r.Firing, StartedAt: r.StartedAt, FinishedAt: r.FinishedAt,
				})
			}
		}
		kept.Shown[j.Name] = records
	}
	return kept
}
