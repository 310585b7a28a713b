package simulation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// mutant switches off the function with a name in package core or core/register. A scenario must notice that.
type mutant struct {
	function string
	instead  string // what it does then
	scenario string
}

const (
	wiped     = "gossip, disks lost"
	mixed     = "quiet, mixed jobs"
	reloading = "single, mixed jobs, reloads, clock ahead and back"
	recorded  = "store, slow records"
)

var mutants = []mutant{
	// Plan.
	{"mustWait", "return true", "single"},
	{"waitsForOwner", "return false", "gossip"},
	{"waitsForUpstream", "return false", "single"},
	{"upstreamDidNotSucceed", "return undecided", "single"},
	{"reportOwnRuns", "return", "single"},
	{"mayReturnGrant", "return true", "store"},
	{"isGone", "return false", "store, disks lost, one dies"},
	{"isAlive", "return false", "gossip"},
	{"allowsAnotherAfter", "return true", "single"},
	{"isFull", "return false", "single"},
	{"staysInQueue", "return holder == Alive", "store"},
	{"absenceCounts", "return true", wiped},
	{"wasApplied", "return 0, false", "store"},
	{"hasCertainlyNotRun", "return true", "single"},
	{"roundHasReached", "return true", "single, backfills behind an approval"},
	{"updateLastFailure", "return", "single"},
	{"storedSchedule", "return nil", "store, disks lost, one dies"},
	{"firstJobsQueueDifferently", "return false", mixed},
	{"passOnQueuePosition", "return", mixed},
	{"catchUpIfDelayed", "return", mixed},
	{"isBehindRun", "return c.activity.isRunning() && (c.job.Concurrency != Allow || c.job.isStep())", mixed},
	{"queueOverflows", "return true", mixed},
	{"replaceIsNotPossible", "c.work.Replacing = false", "quiet, mixed jobs, drains"},
	{"rewindIfClockWasSetBack", "return", "single, clock ahead and back"},
	{"addDecidedEarly", "return", "single, clock a little ahead and back"},
	{"expireRemovedChain", "p.state.Clocks.Gap = Span{}", reloading},
	{"wasRecordedOnLeaving", "return false", reloading},
	{"assign", "return true", "store, regrouped"},
	{"assignmentOf", "return assignedHere, nil", "store, regrouped"},
	{"covers", "return false", wiped},
	{"lowestTokenAt", "return 0", wiped},
	{"scheduleCountsFrom", "return p.chain.Loaded - 5000", "single"},
	{"addOutcome", "if !final { return }", "single"},
	{"pauses", "return nil", "store"},
	{"waitsForValues", "return false", "store, values"},
	{"cancelSupersededPoll", "return", "gossip, values"},
	{"isEndOf", "return r.Result != 0", "store, values"},
	{"skipAttemptsMadeAlone", "return", "store, records, down during retries"},
	{"waitsForDelayedRun", "return false", "store, outages delay firings"},
	{"returnDelayedFirings", "return", "store, outages delay firings"},
	{"aloneAfter", "return c.Loaded", "store, restarts during the wait"},
	{"fenceExemption", "return 0", "gossip, disks lost during the wait"},
	{"acceptRecordedEnd", "return", halfConnectedScenario.name},
	{"acceptRelease", "return", halfConnectedScenario.name},
	{"isHeldUpByPastFiring", "return false", backfillScenario.name},
	{"isOf", "return true", halfConnectedScenario.name},
	{"waitsForOtherNodes", "return false", "quiet, pool, drains"},
	{"retryQueue", "return p.in.Alternates[w.Job].Nodes, nil", "store, pool, a node stays cut off"},
	{"mayTakeRetry", "return false", "gossip, pool, links stay cut"},

	// The loop.
	{"backOff", "if t := l.chains[key]; t != nil && t.decision != nil { l.act(t) }", "store"},
	{"isDelivered", "return true", "store"},
	{"otherNodeMayHaveRecord", "return false", recorded},
	{"mayUseGrant", "return true", "store, the leader stutters"},
	{"keepWhileRunning", "return", "single"},
	{"ticketsOfLostState", "return nil", "gossip, the limits are lost while in use"},

	// The registers.
	{"breaksPromise", "return false", "gossip"},
	{"mayHaveForgotten", "return false", wiped},
	{"clockDiffers", "return false", "gossip, disks lost, a clock wrong"},
	{"hasOlderList", "return false", "gossip, a node has an old list"},
	{"exact", "return true", wiped},
	{"fenceFor", "return 0", "gossip, a majority dies"},
	{"lacks", "return false", "quiet, rolling restart without disks"},
	{"sweep", "return true", "gossip, the members shrink to a stale node"},
	{"repliesAreSlow", "return false", "gossip, slow links"},
	{"recover", "return false", "gossip, a majority dies"},
}

// mutantRuns is how many seeds a scenario has to notice a mutant.
const mutantRuns = "60"

// Each rule matters: once it is switched off, the simulation fails.
func TestMutantsAreCaught(t *testing.T) {
	testutil.Long(t, "it builds and runs the simulation for each rule")
	binary := buildMutants(t, ".", mutants, "../../core", registerDir)
	for _, m := range mutants {
		t.Run(m.function, func(t *testing.T) {
			t.Parallel()
			out, err := m.run(binary, "TestScenarios", "YACRON2_SIM_SEED=0", "YACRON2_SIM_RUNS="+mutantRuns)
			_, found, caught := bytes.Cut(out, []byte(": seed "))
			if err == nil || !caught {
				t.Fatalf("not noticed: %v\n%s", err, out)
			}
			t.Logf("seed %s", found[:min(len(found), 60)])
		})
	}
}

// If a node that is out of contact did not end its own runs, their retries would overlap them.
func TestMutantsOfLostAfter(t *testing.T) {
	testutil.Long(t, "it builds and runs the simulation of whole agents")
	m := mutant{function: "interruptRunsOutOfContact", instead: "return 0"}
	cmd := exec.Command(buildMutants(t, "../agentsim", []mutant{m}, "../../core"), "-test.failfast", "-test.run", "^TestInterruptedJobsFinish$/^voter")
	cmd.Env = append(os.Environ(), "YACRON2_MUTANT="+m.function, "YACRON2_SIM_SEED=0", "YACRON2_SIM_RUNS=10")
	if out, _ := cmd.CombinedOutput(); !bytes.Contains(out, []byte("attempts overlap")) {
		t.Errorf("the simulation has found no overlap:\n%s", out)
	}
}

const registerDir = "../../core/register"

// registerMutants remove the safety rules of the register. Their scenarios are those of its exhaustive check.
var registerMutants = []mutant{
	{"breaksPromise", "return false", "two writers"},
	{"majority", "return a.count(match) > 0", "two writers"},
	{"consents", "return r.arrived()", "two writers"},
	{"read", "return a.had, 0", "two writers"},
	{"sync", "return new(Disk)", "crash"},
	{"exact", "return true", "lost disk, clock ahead"},
	{"mayHaveForgotten", "return false", "lost disk, clock ahead"},
	{"horizon", "return n.now.Wall - n.age()", "lost disk, clock ahead"},
	{"clockDiffers", "return false", "lost disk, clock wrong"},
	{"toward", "return Members{Version: m.Version + 1, Nodes: want}", "two voters leave, new job"},
	{"hasOlderList", "return false", "two voters leave, new job"},
	{"hasPresentList", "return true", "two voters leave, new job"},
	{"knowsKeysOf", "return true", "two voters leave, new job"},
	{"needsRewrite", "return false", "two voters leave"},
	{"fenceFor", "return 0", "recovery"},
}

// Without any one of the safety rules, the exhaustive check of the register finds a firing that is granted twice.
func TestMutantsOfTheRegister(t *testing.T) {
	testutil.Long(t, "it runs the exhaustive check for each rule")
	binary := buildMutants(t, registerDir, registerMutants, registerDir)
	violation := regexp.MustCompile(`the firing is granted twice, found after \d+ states`)
	for _, m := range registerMutants {
		t.Run(m.function, func(t *testing.T) {
			t.Parallel()
			out, err := m.run(binary, "TestNoFiringIsGrantedTwice", "YACRON2_MODELCHECK=1")
			if err == nil || !violation.Match(out) {
				t.Fatalf("not noticed: %v\n%s", err, out)
			}
			t.Logf("%s", violation.Find(out))
		})
	}
}

// run runs the mutant's scenario, which is a subtest of test.
func (m mutant) run(binary, test string, env ...string) ([]byte, error) {
	cmd := exec.Command(binary, "-test.run", "^"+test+"$/^"+regexp.QuoteMeta(strings.ReplaceAll(m.scenario, " ", "_"))+"$")
	cmd.Env = slices.Concat(os.Environ(), env, []string{"YACRON2_MUTANT=" + m.function})
	return cmd.CombinedOutput()
}

// buildMutants builds the tests of a package with mutants in the given packages. YACRON2_MUTANT chooses one of the mutants.
// It changes only copies of the source.
func buildMutants(t *testing.T, tested string, mutants []mutant, packages ...string) (binary string) {
	dir, replaced, found := t.TempDir(), make(map[string]string), make(map[string]int)
	write := func(content []byte) string {
		path := filepath.Join(dir, fmt.Sprint(len(replaced)))
		must(t, os.WriteFile(path, content, 0o600))
		return path
	}
	for _, pkg := range packages {
		files, err := filepath.Glob(pkg + "/*.go")
		must(t, err)
		for _, file := range files {
			if !strings.HasSuffix(file, "_test.go") {
				replaced[file] = write(withMutants(t, file, mutants, found))
			}
		}
		replaced[pkg+"/mutant.go"] = write(fmt.Appendf(nil, `package %s; import "os"; var mutant = os.Getenv("YACRON2_MUTANT")`, filepath.Base(pkg)))
	}
	for _, m := range mutants {
		if found[m.function] != 1 {
			t.Fatalf("%d functions have the name %s", found[m.function], m.function)
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replaced})
	must(t, err)
	binary = filepath.Join(dir, "mutants.test")
	if out, err := exec.Command("go", "test", "-c", "-vet=off", "-ldflags=-s", "-overlay", write(overlay), "-o", binary, tested).CombinedOutput(); err != nil {
		t.Fatalf("build the mutants: %v\n%s", err, out)
	}
	return binary
}

// withMutants returns a source file in which the functions of the mutants begin with their switch.
func withMutants(t *testing.T, file string, mutants []mutant, found map[string]int) []byte {
	source, err := os.ReadFile(file)
	must(t, err)
	positions := token.NewFileSet()
	syntax, err := parser.ParseFile(positions, file, source, parser.SkipObjectResolution)
	must(t, err)
	for _, decl := range slices.Backward(syntax.Decls) { // In this order, no insertion moves a later one.
		f, ok := decl.(*ast.FuncDecl)
		i := slices.IndexFunc(mutants, func(m mutant) bool { return ok && m.function == f.Name.Name })
		if i < 0 {
			continue
		}
		found[f.Name.Name]++
		code := fmt.Appendf(nil, "if mutant == %q { %s };", f.Name.Name, mutants[i].instead)
		source = slices.Insert(source, positions.Position(f.Body.Lbrace).Offset+1, code...)
	}
	return source
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
