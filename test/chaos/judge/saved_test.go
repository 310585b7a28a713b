package judge

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
)

// These tests measure how much the checker demands. They delete work from the evidence of real runs that have passed.

var save = flag.String("save", "", "copy the evidence in this `folder` of a run to testdata")

var (
	// longRuns have lasted three minutes, so they have long faults during which work must get done. Their skips were not
	// collected, so only the firings that have run can be judged.
	longRuns = []string{"gossip3", "etcd"}
	// shortRuns have lasted 30 seconds, as in the gate, and have a record of every firing.
	shortRuns = []string{"gossip3" + shortSuffix, "etcd" + shortSuffix}
)

const shortSuffix = "-short"

// savedRules demand a record of each firing, judge the skips, and demand the firings of Leader jobs and their retries.
var savedRules = []string{UnrecordedFiring, WrongSkip, NotRun, NoCatchUp, NoRetry}

func TestSavedRunsPass(t *testing.T) {
	for _, name := range shortRuns {
		assert.Empty(t, Judge(savedEvidence(t, name)), "findings on %s", name)
	}
}

// The test deletes one firing of any scheduled job at a time, whether that firing has run, or was missed or skipped.
func TestEveryDeletedFiringIsNoticed(t *testing.T) {
	for _, name := range shortRuns {
		t.Run(name, func(t *testing.T) {
			all := savedEvidence(t, name)
			var deleted, skips int
			for _, j := range all.Jobs {
				e := all.onlyJob(j)
				for firing, node := range e.due(j) {
					deleted++
					if !e.ran(j, firing, node) && e.skipCodes(j, firing, node) != nil {
						skips++
					}
					found := Judge(e.onlyFiring(firing).without(Run{Job: j.Name, Node: node, Firing: firing, Attempt: 1}))
					assert.NotEmpty(t, found, "findings without the firing of %s at %s on %q", j.Name, timeText(firing), node)
				}
			}
			t.Logf("%d firings were deleted, of which %d were skipped", deleted, skips)
			assert.Positive(t, skips, "deleted skips")
		})
	}
}

func TestEveryDeletedLeaderRunIsNoticed(t *testing.T) {
	expectNoticed(t, 100, isFirstAttempt, (*Evidence).without)
}

// A miss is allowed in a burst and during a failover, so only a demand for the work can notice these deletions.
func TestMostDeletedRunsAreNoticedDespiteAMiss(t *testing.T) {
	expectNoticed(t, 65, isFirstAttempt, (*Evidence).withMissInPlaceOf)
}

func TestHalfOfTheDeletedRetriesAreNoticed(t *testing.T) {
	expectNoticed(t, 50, func(r Run) bool { return r.Attempt > 1 }, (*Evidence).without)
}

func isFirstAttempt(r Run) bool { return r.Attempt == 1 }

// expectNoticed deletes one of the selected runs of the longRuns at a time. It takes the runs of scheduled Leader jobs that
// were due before the last fault ended.
func expectNoticed(t *testing.T, percent int, selects func(Run) bool, remove func(*Evidence, Run) *Evidence) {
	for _, name := range longRuns {
		t.Run(name, func(t *testing.T) {
			all := savedEvidence(t, name)
			var deleted, noticed int
			for _, j := range filter(all.Jobs, func(j Job) bool { return j.Policy == Leader && j.Period > 0 }) {
				e := all.onlyJob(j)
				for _, r := range filter(e.Runs, selects) {
					if !r.Firing.After(e.From) || r.Firing.After(e.Healed) {
						continue
					}
					part := e.onlyFiring(r.Firing)
					require.Empty(t, Judge(part), "findings before the deletion")
					deleted++
					if len(Judge(remove(part, r))) > 0 {
						noticed++
					}
				}
			}
			t.Logf("the checker notices %d of %d deletions", noticed, deleted)
			require.Positive(t, deleted, "deletions")
			assert.GreaterOrEqual(t, 100*noticed/deleted, percent, "the percentage of deletions that are noticed")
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

// onlyFiring returns the evidence in which only one firing is judged.
func (e *Evidence) onlyFiring(firing time.Time) *Evidence {
	part := *e
	part.From, part.To = firing.Add(-time.Millisecond), firing
	return &part
}

// without returns the evidence of a cluster that has left out an attempt and the attempts after it, and has no record of them.
func (e *Evidence) without(gone Run) *Evidence {
	j := e.job(gone.Job)
	stays := func(firing time.Time, node string, attempt int) bool {
		return !firing.Equal(gone.Firing) || !j.countsFor(node, gone.Node) || attempt < gone.Attempt
	}
	changed := *e
	changed.Runs = filter(e.Runs, func(r Run) bool { return stays(r.Firing, r.Node, r.Attempt) })
	changed.Skips = map[string][]Skip{j.Name: filter(e.Skips[j.Name], func(s Skip) bool { return stays(s.Firing, s.Node, 1) })}
	changed.show(map[string]Records{j.Name: {
		Runs:   filter(e.Shown[j.Name].Runs, func(r api.Run) bool { return stays(r.Firing.Time, r.Node, r.Attempt) }),
		Missed: filter(e.Shown[j.Name].Missed, func(m api.Missed) bool { return !covers(m, j, gone.Firing, gone.Node) }),
	}})
	return &changed
}

// withMissInPlaceOf is like without, but the cluster records the firing as missed.
func (e *Evidence) withMissInPlaceOf(gone Run) *Evidence {
	changed := e.without(gone)
	records := changed.Shown[gone.Job]
	records.Missed = append(records.Missed, api.Missed{Firing: api.At(gone.Firing), At: api.At(gone.Start), Node: gone.Node, Code: "late"})
	changed.Shown[gone.Job] = records
	return changed
}

// show sets the records that the cluster has shown, and still shows in the end.
func (e *Evidence) show(records map[string]Records) {
	e.Shown = records
	e.Final = map[string]map[string]Records{e.Setup.Nodes[0]: records}
}

func savedFile(name string) string { return filepath.Join("testdata", name+".json.gz") }

func savedEvidence(t *testing.T, name string) *Evidence {
	if *save != "" {
		require.NoError(t, saveEvidence(*save))
	}
	compressed, err := os.ReadFile(savedFile(name))
	require.NoError(t, err)
	reader, err := gzip.NewReader(bytes.NewReader(compressed))
	require.NoError(t, err)
	e := new(Evidence)
	require.NoError(t, json.NewDecoder(reader).Decode(e))
	e.Setup.Rules = savedRules
	e.show(e.Shown)
	return e
}

// saveEvidence copies the part of a run's evidence that the savedRules read.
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
	name := e.Setup.Name
	if e.To.Sub(e.From) < 2*time.Minute {
		name += shortSuffix
	}
	return os.WriteFile(savedFile(name), compressed.Bytes(), 0o600)
}

// essentials returns the evidence without messages and the records of ordinary runs, and without texts that can contain
// paths or addresses.
func (e *Evidence) essentials() Evidence {
	kept := Evidence{
		Setup: e.Setup, Jobs: e.Jobs, From: e.From, Healed: e.Healed, To: e.To,
		Runs: e.Runs, Faults: e.Faults, Skips: e.Skips, Shown: map[string]Records{},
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
