package chaos

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/chaos/judge"
	"github.com/yacron2/yacron2/internal/testcluster"
	"github.com/yacron2/yacron2/internal/testutil"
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
	for _, name := range setups {
		s, err := parseSetup(name)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			seed := cmp.Or(first, 1+rand.Uint64N(1e9))
			for left := duration; left > 0; left, seed = left-longestRun, seed+1 {
				t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { check(t, s, seed, min(left, longestRun)) })
			}
		})
	}
}

// TestRelease020Fails shows that the checker finds real defects. In that version, a single agent that crashes
// while it starts jobs starts them again, and firings of a pause run after a restart.
func TestRelease020Fails(t *testing.T) {
	testutil.Long(t, "it builds version 0.2.0")
	s, err := parseSetup("single")
	if err != nil {
		t.Fatal(err)
	}
	steps := []step{
		{request: judge.Pause, job: pausedJobs[0], nodes: s.Nodes, length: 8 * time.Second},
		{at: 3 * time.Second, fault: judge.Stop, nodes: s.Nodes, length: 7 * time.Second},
	}
	for i := range time.Duration(5) { // it is a race
		steps = append(steps, step{at: (13+4*i)*time.Second + time.Second/2, fault: judge.Crash, nodes: s.Nodes})
	}
	_, findings := newRun(t, s, testcluster.BinaryOf020(t)).play(steps)
	if !slices.ContainsFunc(unknown(findings), func(f judge.Finding) bool { return f.Rule == "ran-twice" || f.Rule == "ran-in-pause" }) {
		t.Errorf("neither defect was found; the findings are %v", findings)
	}
}

// check makes one run, and keeps its evidence if it fails.
func check(t *testing.T, s setup, seed uint64, duration time.Duration) {
	r := newRun(t, s, testcluster.Binary(t))
	var e *judge.Evidence
	var findings []judge.Finding
	defer func() {
		if e == nil { // the run was aborted
			e = r.snapshot()
		}
		if t.Failed() || os.Getenv("YACRON2_CHAOS_KEEP") != "" {
			t.Logf("the evidence is in %s; repeat the faults with\nmake chaos CHAOS_SETUP=%s CHAOS_SEED=%d CHAOS_TIME=%v",
				r.keep(e, findings), s.Name, seed, duration)
		}
	}()
	e, findings = r.play(plan(s, seed, duration))
	report(t, e, findings)
}

// report fails the test with the first new findings of each rule, and counts those of known failures.
func report(t *testing.T, e *judge.Evidence, findings []judge.Finding) {
	const shown = 5
	faults, fresh, known := map[judge.Kind]int{}, map[string]int{}, map[string]int{}
	for _, f := range e.Faults {
		faults[f.Kind]++
	}
	t.Logf("%d runs, %d requests, %d reports, faults %v", len(e.Runs), len(e.Requests), len(e.Reports), faults)
	for _, f := range findings {
		if f.Known != "" {
			known[f.Known]++
		} else if fresh[f.Rule]++; fresh[f.Rule] <= shown {
			t.Error(f)
		}
	}
	for _, symptom := range slices.Sorted(maps.Keys(known)) {
		t.Logf("known failure, %d times: %s", known[symptom], symptom)
	}
	if len(fresh) > 0 {
		t.Logf("new findings: %v\n%s", fresh, timeline(e))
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
