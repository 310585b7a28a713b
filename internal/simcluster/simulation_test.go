package simcluster

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/internal/testutil"
)

// explore checks a property with batches of random runs: a fixed number, so that fast and slow
// machines check the same scenarios, or for its share of YACRON2_SIM_TIME. A batch has 100 runs,
// or 20 with -short.
func explore(t *testing.T, share float64, property func(*rapid.T)) {
	var total time.Duration
	batches := max(1, int(8*share))
	if testing.Short() {
		batches = 1
	}
	if text := os.Getenv("YACRON2_SIM_TIME"); text != "" {
		batches = 1
		var err error
		if total, err = time.ParseDuration(text); err != nil {
			t.Fatalf("YACRON2_SIM_TIME: %v", err)
		}
	}
	end := time.Now().Add(time.Duration(share * float64(total)))
	seed := repeat(t)
	for i := 0; i < batches || time.Now().Before(end); i++ {
		seed(i)
		t.Run(fmt.Sprint(i), func(t *testing.T) { rapid.Check(t, property) })
		if t.Failed() {
			return
		}
	}
}

// repeat gives each batch the seed that it has in every run of the tests, so that what
// fails fails again, unless the run is one that searches: with YACRON2_SIM_RANDOM, or with
// -rapid.seed. It returns what to call before a batch.
func repeat(t *testing.T) func(batch int) {
	f := flag.Lookup("rapid.seed")
	if os.Getenv("YACRON2_SIM_RANDOM") != "" || f.Value.String() != f.DefValue {
		return func(int) {}
	}
	set := func(seed string) {
		if err := f.Value.Set(seed); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { set(f.DefValue) })
	return func(batch int) { set(strconv.Itoa(1_000_003 * (batch + 1))) }
}

// problems returns what a run must never show.
func problems(w *world) string { return strings.Join(w.account.problems, "\n") }

// judge fails a check with the first problem there is. If YACRON2_SIM_STORY names a file, it gets
// all that happened in the run.
func judge(t rapid.TB, w *world, found ...string) {
	for _, problem := range append([]string{problems(w)}, found...) {
		if problem != "" {
			if file := os.Getenv(storyVariable); file != "" {
				slices.Sort(w.account.story)
				_ = os.WriteFile(file, []byte(strings.Join(w.account.story, "\n")), 0o600)
			}
			t.Fatal(problem + "\n" + w.explain())
		}
	}
}

func TestNoLeaderFiringRunsTwice(t *testing.T) {
	launched := 0
	explore(t, 0.4, func(rt *rapid.T) {
		w := simulate(t, drawAny(rt))
		launched += len(w.account.launches)
		judge(rt, w, w.oneShots())
	})
	if launched == 0 {
		t.Fatal("nothing ever ran: the simulation proves nothing")
	}
}

func TestConnectedMajorityRunsEverything(t *testing.T) {
	explore(t, 0.3, func(rt *rapid.T) {
		w := simulate(t, drawHealing(rt))
		judge(rt, w, w.lost(), w.disagree(), w.unrecorded(w.sc.Length+2*time.Second), w.misreported())
	})
}

func TestNodesComeAndGoWithoutLoss(t *testing.T) {
	explore(t, 0.2, func(rt *rapid.T) {
		w := simulate(t, drawChanges(rt))
		judge(rt, w, w.handedOver(), w.forgotten(), w.disagree(), w.unrecorded(w.sc.Length), w.misreported())
	})
}

func TestOwedFiringsRunOnce(t *testing.T) {
	explore(t, 0.1, func(rt *rapid.T) {
		w := simulate(t, drawOutage(rt))
		judge(rt, w, w.owed(), w.forgotten(), w.disagree())
	})
}

func TestTwinsStandDown(t *testing.T) {
	explore(t, 0.1, func(rt *rapid.T) {
		w := simulate(t, drawTwins(rt))
		judge(rt, w, w.stoodDown())
	})
}

// A run is its scenario and nothing else, so that what fails can be looked at again. Only
// what goroutines of one node do at the very same instant has no order, which decides
// about one run in many.
func TestARunIsItsScenario(t *testing.T) {
	testutil.Long(t, "needs a hundred runs")
	repeat(t)(0)
	const most = 20 // of a hundred
	differ, example := 0, ""
	rapid.Check(t, func(rt *rapid.T) {
		sc := drawScenario(rt)
		a, b := &world{sc: sc, verbose: true}, &world{sc: sc, verbose: true}
		for _, w := range []*world{a, b} {
			synctest.Test(t, func(*testing.T) { w.live() })
			slices.Sort(w.account.story)
		}
		if !slices.Equal(a.account.story, b.account.story) {
			differ++
			example = firstDifference(a.account.story, b.account.story) + "\n" + a.explain()
		}
	})
	t.Logf("%d scenarios differ", differ)
	if differ > most {
		t.Errorf("%d scenarios had two runs that differ, the last one: %s", differ, example)
	}
}

// firstDifference shows where two sorted stories differ.
func firstDifference(a, b []string) string {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			near := func(s []string) string { return strings.Join(s[max(0, i-10):min(len(s), i+5)], "\n") }
			return fmt.Sprintf("\n%s\nor\n%s", near(a), near(b))
		}
	}
	return fmt.Sprintf("%d and %d events", len(a), len(b))
}
