package chaos

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

func TestMain(m *testing.M) { os.Exit(testcluster.Main(m, 8)) }

// longestRun divides a long time into runs with consecutive seeds, so that each can be repeated quickly.
const longestRun = 3 * time.Minute

// TestChaos is "make chaos". It checks the setups in YACRON2_CHAOS_SETUP, all at once, for YACRON2_CHAOS_TIME.
func TestChaos(t *testing.T) {
	setups := strings.Fields(os.Getenv("YACRON2_CHAOS_SETUP"))
	if len(setups) == 0 {
		t.Skip("only in make chaos")
	}
	duration, err := time.ParseDuration(os.Getenv("YACRON2_CHAOS_TIME"))
	if err != nil || duration <= 0 {
		t.Fatalf("CHAOS_TIME must be a duration such as 3m: %v", err)
	}
	first, err := strconv.ParseUint(os.Getenv("YACRON2_CHAOS_SEED"), 10, 64)
	if err != nil {
		t.Fatalf("CHAOS_SEED must be a number: %v", err)
	}
	all := new(results)
	t.Cleanup(func() { t.Logf("results:\n%s", all) })
	for _, name := range setups {
		s, err := parseSetup(name)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			seed := cmp.Or(first, 1+rand.Uint64N(1e9))
			if s.soak {
				check(t, s, seed, duration, all)
				return
			}
			for left := duration; left > 0; left, seed = left-longestRun, seed+1 {
				t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { check(t, s, seed, min(left, longestRun), all) })
			}
		})
	}
}

// check makes one run, adds its result to all, and keeps its evidence if it fails.
func check(t *testing.T, s setup, seed uint64, duration time.Duration, all *results) {
	s = s.withProblems(duration)
	r := newRun(t, s, s.binary(t))
	var e *judge.Evidence
	var findings []judge.Finding
	defer func() {
		if e == nil { // the run was aborted
			e = r.snapshot()
		}
		all.add(t, seed, e, findings)
		if t.Failed() || os.Getenv("YACRON2_CHAOS_KEEP") != "" {
			t.Logf("the evidence is in %s; repeat the faults with\nmake chaos CHAOS_SETUP=%s CHAOS_SEED=%d CHAOS_TIME=%v",
				r.keep(e, findings), s.Name, seed, duration)
		}
	}()
	if s.soak {
		e, findings = r.soak(seed, duration)
	} else {
		e, findings = r.play(plan(s, seed, duration))
	}
	report(t, e, findings)
	checkRepairedJobHasRun(t, s, e)
	checkPartsHaveRun(t, s, e)
	if s.hasScript() {
		assert.NotEmpty(t, e.Executions, "executions of the job %s", judge.ScriptedJob)
	}
	if duration >= longestRun {
		expectDemands(t, e)
	}
}

// expectDemands fails the test if faults have excused all firings or all retries, so that a pass would prove too little.
func expectDemands(t *testing.T, e *judge.Evidence) {
	for _, v := range judge.Verdicts(e) {
		if v.Rule == judge.NotRun || v.Rule == judge.NoRetry {
			assert.Positive(t, v.Cases, "the cases that the rule %s has judged", v.Rule)
		}
	}
}

// logCases says how many cases each rule has judged.
func logCases(t *testing.T, e *judge.Evidence) {
	var counts []string
	for _, v := range judge.Verdicts(e) {
		counts = append(counts, fmt.Sprint(v.Rule, " ", v.Cases))
	}
	t.Logf("cases judged: %s", strings.Join(counts, ", "))
}

// report fails the test with the first findings of each rule.
func report(t *testing.T, e *judge.Evidence, findings []judge.Finding) {
	const shown = 5
	faults, broken := map[judge.Kind]int{}, map[string]int{}
	for _, f := range e.Faults {
		faults[f.Kind]++
	}
	t.Logf("%d runs, %d requests, %d reports, %d messages of onProblem, faults %v", len(e.Runs), len(e.Requests), len(e.Reports), len(e.Messages), faults)
	logCases(t, e)
	logGaps(t, e)
	logPipeline(t, e.Pipeline)
	for _, b := range slices.Concat(e.Backups, e.Mirrors) {
		t.Logf("attempt %d of the %s ran on %s from %s to %s", b.Attempt, b.Job, b.Node, b.Start.Format(time.TimeOnly), b.End.Format(time.TimeOnly))
	}
	for _, f := range findings {
		if broken[f.Rule]++; broken[f.Rule] <= shown {
			t.Error(f)
		}
	}
	if len(broken) > 0 {
		t.Logf("findings: %v\n%s", broken, timeline(e))
	}
}

// TestEvidence judges the kept evidence in the directories YACRON2_CHAOS_EVIDENCE again, after a change of the rules.
func TestEvidence(t *testing.T) {
	dirs := strings.Fields(os.Getenv("YACRON2_CHAOS_EVIDENCE"))
	if len(dirs) == 0 {
		t.Skip("YACRON2_CHAOS_EVIDENCE is not set")
	}
	for _, dir := range dirs {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			var e judge.Evidence
			data, err := os.ReadFile(filepath.Join(dir, evidenceFile))
			if err == nil {
				err = json.Unmarshal(data, &e)
			}
			if err != nil {
				t.Fatal(err)
			}
			report(t, &e, judge.Judge(&e))
		})
	}
}
