package simcluster

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/testutil"
)

// mutated reports whether this run is to break a rule that the simulation itself keeps,
// where a node would.
func mutated(rule string) bool { return os.Getenv(mutantVariable) == rule }

// mutantVariable names the rule to break.
const mutantVariable = testutil.MutantVariable

// kindVariable names the kind of runs with which that is looked for.
const kindVariable = "YACRON2_SIM_KIND"

// mutant is one rule broken in the source of a package: a text that occurs once, and
// what it is replaced by while the rule is broken.
type mutant struct {
	rule     string
	file     string // below the root of the module; "" if the simulation breaks the rule itself
	old, new string
	by       string // the test that must fail; "": this is a further change of the mutant before it
	kind     string // of the runs with which it looks; "": all of them
}

// The tests that mutants must make fail.
const (
	byTwice  = "TestNoLeaderFiringRunsTwice"
	byLoss   = "TestConnectedMajorityRunsEverything"
	byChange = "TestNodesComeAndGoWithoutLoss"
	byTwins  = "TestTwinsStandDown"
	byLimit  = "TestSharedLimitsHold"
	byOwed   = "TestOwedFiringsRunOnce"
)

// mutants break each rule that the guarantees depend on. In what replaces the text, MUTANT
// stands for whether this is the mutant of the run.
var mutants = []mutant{
	// The voter.
	{"fence", "election/votes.go", "case f.At.Before(l.fence):", "case !MUTANT && f.At.Before(l.fence):", byTwice, "restarts"},
	{"fence without clock skew", "election/votes.go", "l.fence = now.Add(-c.Clock.Uptime).Add(ClockSkew)",
		"l.fence = now.Add(-c.Clock.Uptime).Add(ClockSkew)\nif MUTANT {\nl.fence = l.fence.Add(-ClockSkew)\n}", byTwice, "restarts"},
	{"one vote per firing", "election/votes.go", "if holder := g.instance.Value(); holder != r.InstanceID {",
		"if holder := g.instance.Value(); !MUTANT && holder != r.InstanceID {", byTwice, "any"},
	{"votes are for members", "election/votes.go", "func checkRequest(c VoterContext, r ClaimRequest) Refusal {\n",
		"func checkRequest(c VoterContext, r ClaimRequest) Refusal {\nif MUTANT {\nreturn \"\"\n}\n", byTwice, "joiners"},
	{"one-shots are recorded", "election/oneshot.go", "o.ensure(vote.JobSetID)[vote.Firing.Job] = oneShot{holder: vote.InstanceID, granted: true}",
		"if !MUTANT {\no.ensure(vote.JobSetID)[vote.Firing.Job] = oneShot{holder: vote.InstanceID, granted: true}\n}", byTwice, "any"},
	{"answer after the sync", "", "", "", byTwice, "restarts"},
	// The count.
	{"strict majority", "election/tally.go", "case t.granted() >= quorum:", "case t.granted() >= quorum || MUTANT && t.granted() >= quorum-1 && t.n > 1:", byTwice, "any"},
	// The election.
	{"conflicts pause Leader jobs", "election/decide.go", "	case v.Conflict():\n		return Decision{Code: CodeConflict,",
		"	case !MUTANT && v.Conflict():\n		return Decision{Code: CodeConflict,", byTwins, ""},
	{"the lower twin runs", "election/decide.go", `case v.isMe(owner) && twin != "":`, `case !MUTANT && v.isMe(owner) && twin != "":`, byTwins, ""},
	{"hold", "election/decide.go", "	case !v.Settled():\n		return Decision{Code: CodeHold,", "	case !MUTANT && !v.Settled():\n		return Decision{Code: CodeHold,", byChange, ""},
	// The wait for records also lasts until the view has settled, and would hide that mutant.
	{"hold", "scheduler/pause.go", "func (d *Dispatcher) awaitRecords() {\n", "func (d *Dispatcher) awaitRecords() {\nif MUTANT {\nreturn\n}\n", "", ""},
	{"stopping nodes are left out", "election/sets.go", "		case p.Stopping:\n		case len(agreeing)", "		case !MUTANT && p.Stopping:\n		case len(agreeing)", byChange, ""},
	// The dispatcher.
	{"not before the instant", "scheduler/due.go", "	due := d.table.Due(now)\n",
		"	if MUTANT {\n		now = now.Add(time.Second)\n	}\n	due := d.table.Due(now)\n", byTwice, "any"},
	{"deadline again at the start", "scheduler/launch.go", "case now.After(deadline(job, l.at)) &&",
		"case !MUTANT && now.After(deadline(job, l.at)) &&", byTwice, "freezes"},
	{"claims are kept across a reload", "scheduler/lifecycle.go", "	d.claimed.forget(d.entries)\n", "	d.claimed.forget(d.entries)\n	if MUTANT {\n		clear(d.claimed)\n	}\n", byTwice, "reloads"},
	{"a retry asks again", "scheduler/retry.go", "	f := &firing{entry: e, at: r.at, repeat: r.repeat, trigger: TriggerRetry}\n",
		"	f := &firing{entry: e, at: r.at, repeat: r.repeat, trigger: TriggerRetry}\n	if MUTANT {\n		v.Action = election.Run\n	}\n", byChange, ""},
	{"a moved job has no past", "scheduler/open.go", "if e.job == nil || job != nil && job.Enabled && identityOf(e.job) == identityOf(job) {",
		"if MUTANT && job != nil || e.job == nil || job != nil && job.Enabled && identityOf(e.job) == identityOf(job) {", byTwice, "reloads"},
	{"late start", "scheduler/open.go", "		case !d.mayClaim(job, v):", "		case MUTANT || !d.mayClaim(job, v):", byChange, ""},
	{"claims are repeated", "scheduler/claim.go", "d.pending(f, CodeUnsettled, v.Reason)\n		return false\n",
		"d.pending(f, CodeUnsettled, v.Reason)\n		return MUTANT\n", byLoss, ""},
	{"no overlap across nodes", "scheduler/claim.go", `v.RunningOn != "" &&`, `!MUTANT && v.RunningOn != "" &&`, byChange, ""},
	{"losses are recorded", "scheduler/open.go", "		d.record(&x.firing, x.missDecision())\n		return\n", "		if !MUTANT {\n			d.record(&x.firing, x.missDecision())\n		}\n		return\n", byLoss, ""},
	// Shared limits.
	{"slots are confirmed", "scheduler/slots/exchange.go", "if read && slices.Contains(confirmed, k) {", "if read && (MUTANT || slices.Contains(confirmed, k)) {", byLimit, ""},
	// What is due while no agent runs.
	{"owed firings are claimed", "scheduler/owed_start.go", "	o.busy = true\n	if d.needsClaim(job) {", "	o.busy = true\n	if !MUTANT && d.needsClaim(job) {", byOwed, ""},
	// With the wait for records, the history mostly prevents the second start, and the search takes minutes.
	{"owed firings are claimed", "scheduler/pause.go", "func (d *Dispatcher) awaitRecords() {\n", "func (d *Dispatcher) awaitRecords() {\nif MUTANT {\nreturn\n}\n", "", ""},
	{"what others owe is adopted", "scheduler/downtime.go", "for _, o := range others.Owed {", "for _, o := range others.Owed {\nif MUTANT {\nbreak\n}", byOwed, ""},
	{"downtime is owed", "scheduler/downtime.go", "		d.catchUp(true, until, to)", "		if !MUTANT {\n			d.catchUp(true, until, to)\n		}", byOwed, ""},
	{"steps wait for the jobs before them", "scheduler/chain_state.go", "case !before.State.ended():", "case MUTANT && before.State == StepRunning:\ncase !before.State.ended():", byOwed, ""},
	{"steps are owed from the beginning", "scheduler/chain.go", "if step.job.step() &&", "if !MUTANT && step.job.step() &&", byOwed, ""},
	{"a retry is claimed", "scheduler/retry.go", "case v.Action == election.Run && d.claimsRetries(e.job) && r.failure != nil:",
		"case !MUTANT && v.Action == election.Run && d.claimsRetries(e.job) && r.failure != nil:", byTwice, "any"},
}

// mutantTime is how long a test looks for a mutant. Nearly all are found within seconds.
const mutantTime = 5 * time.Minute

// quickMutants are found within a few runs.
var quickMutants = []string{"fence", "conflicts pause Leader jobs"}

// Every rule matters: once it is broken in the source, the simulation fails. With -short,
// two broken rules show that it can fail.
func TestMutantsAreCaught(t *testing.T) {
	if os.Getenv(mutantVariable) != "" {
		return // this is a mutant
	}
	var changes []testutil.Mutant
	for _, m := range mutants {
		if m.file != "" {
			changes = append(changes, testutil.Mutant{Rule: m.rule, File: m.file, Old: m.old, New: m.new})
		}
	}
	binary := testutil.BuildMutants(t, "../..", changes)
	slots := make(chan struct{}, runtime.NumCPU())
	for _, m := range mutants {
		if m.by == "" || testing.Short() && !slices.Contains(quickMutants, m.rule) {
			continue
		}
		t.Run(m.rule, func(t *testing.T) {
			t.Parallel()
			slots <- struct{}{}
			defer func() { <-slots }()
			began := time.Now()
			cmd := exec.Command(binary, "-test.run", "^"+m.by+"$", "-rapid.shrinktime=1ns", "-rapid.nofailfile")
			cmd.Env = append(os.Environ(), mutantVariable+"="+m.rule, kindVariable+"="+m.kind, "YACRON2_SIM_TIME="+(10*mutantTime).String())
			cmd.Dir = t.TempDir()
			out, err := cmd.CombinedOutput()
			var exit *exec.ExitError
			if !errors.As(err, &exit) || !bytes.Contains(out, []byte("--- FAIL: "+m.by)) || !bytes.Contains(out, []byte("[rapid]")) {
				t.Fatalf("%s did not notice within %v: %v\n%s", m.by, time.Since(began), err, tail(out))
			}
			t.Logf("%s noticed after %v: %s", m.by, time.Since(began).Round(time.Millisecond), firstLine(out))
		})
	}
}

// tail returns the end of what a run wrote.
func tail(out []byte) []byte { return out[max(0, len(out)-2000):] }

// firstLine returns the line that says what a run failed with.
func firstLine(out []byte) string {
	for line := range strings.Lines(string(out)) {
		if _, text, ok := strings.Cut(line, "[rapid]"); ok {
			return strings.TrimSpace(text[:min(len(text), 200)])
		}
	}
	return ""
}
