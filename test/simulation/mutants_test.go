package simulation

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/testutil"
)

// mutant is a broken rule, and a scenario that must notice it.
type mutant struct {
	rule, file, old, new, scenario string
}

// off breaks a rule by making a condition false.
func off(rule, file, condition, scenario string) mutant {
	return mutant{rule, file, condition, "(!MUTANT && " + condition + ")", scenario}
}

// on breaks a rule by making a condition true.
func on(rule, file, condition, scenario string) mutant {
	return mutant{rule, file, condition, "(MUTANT || " + condition + ")", scenario}
}

const (
	wiped      = "gossip, disks lost"
	wrongClock = "gossip, disks lost, a clock wrong"
	mixed      = "quiet, mixed jobs"
	reloading  = "single, mixed jobs, reloads, clock ahead and back"
	setBack    = "single, clock ahead and back"
)

var mutants = []mutant{
	// Plan.
	on("work is granted", "grant.go", "!p.ready(r, w, j, l)", "single"),
	off("only the owner grants", "grant.go", "p.role(j) != Here", "gossip"),
	{"a run in the journal stays held", "plan.go", "		case e != nil:\n", "case e != nil && MUTANT:\nw.Holder = 0\ncase e != nil:\n", "single"},
	off("runs of a holder that is gone are lost", "settle.go", "p.Presence(w.Holder) == Gone", "store, disks lost, one dies"),
	{"runs on other nodes count", "grant.go", "l.elsewhere = true", "l.elsewhere = !MUTANT", "gossip"},
	on("steps need a success", "order.go", "result == Succeeded", "single"),
	on("retries are bounded", "chain.go", "j.Retry.Maximum < 0", "single"),
	off("runs keep their slots", "loop.go", "len(e.Uses) > 0 && e.Result == 0", "single"),
	off("a limit is full", "slots.go", "taken[limit] >= size", "single"),
	off("a silent holder keeps its slots", "slots.go", "presence == Silent", "store"),
	off("a lost state frees no slots", "loop_slots.go", "fence != 0", "gossip, the limits are lost while in use"),
	{"silence counts only with a majority", "roster.go", "case majority:", "case MUTANT || majority:", wiped},
	off("a request is applied once", "request.go", "r.ID == q.ID", "store"),
	off("a backfill runs once", "request.go", "!q.unrun(p)", "single"),
	off("a backfill passes no approval", "request.go", "!q.reached(p)", "single, backfills behind an approval"),
	off("a failure halts its job", "settle.go", "w.Result != Succeeded", "single"),
	off("the backlog outlasts its schedule", "edit.go", `p.Source != ""`, "store, disks lost, one dies"),
	off("first jobs do not hold each other up", "plan.go", "c.apart()", mixed),
	off("a job keeps its place in a queue", "grant.go", "p.Places.Of(w.Job) == 0", mixed),
	{"a replacement waits under another owner", "grant.go", "l.elsewhere && !w.Replaces", "l.elsewhere && (MUTANT || !w.Replaces)", "quiet, mixed jobs, drains"},
	off("a firing that waited in its round is caught up", "grant.go", "j.catchesUp()", mixed),
	on("the gap is planned again", "rewind.go", "now+SetBack >= s.Decided", setBack),
	off("what ran ahead of its time stays decided", "rewind.go", "x.Has(x.First)", "single, clock a little ahead and back"),
	{"the gap outlasts a removal", "due.go", "	p.Unrun = nil //", "if MUTANT {\np.Gap = Span{}\n}\n	p.Unrun = nil //", reloading},
	off("a job that returns does not run what it missed", "open.go", "at <= p.Left.Of(j.Name)", reloading),
	on("a full queue does not starve the steps after it", "grant.go", "settled && p.overflows(j, l)", mixed),
	{"a firing is assigned to one chain", "assign.go", "return l[i].Chain == chain", "return MUTANT || l[i].Chain == chain", "store, regrouped"},
	{"a job waits for its assignment", "grant.go", "if !known ||", "if !known && !MUTANT ||", "store, regrouped"},
	off("fenced rounds are not granted", "state.go", "r.earliest(w) <= s.Fence", wiped),
	{"steps wait for the jobs before them", "order.go", "case !w.Settled:\n", "case MUTANT && w.Held():\ncontinue\ncase !w.Settled:\n", "single"},
	{"a chain starts when it was loaded", "edit.go", "	p.Decided = max(p.Decided, since)\n", "if MUTANT && p.Timetable == 0 {\nsince -= 5000\n}\n	p.Decided = max(p.Decided, since)\n", "single"},
	{"each attempt has an outcome", "settle.go", "	if w.Settled = true; retry {\n", "if MUTANT && retry {\np.Outbox = p.Outbox[:len(p.Outbox)-1]\n}\n	if w.Settled = true; retry {\n", "single"},
	{"tokens rise after a lost state", "grant.go", "	w.Holder, w.Token, p.State.Token =", "if MUTANT {\ntoken = p.State.Token + 1\n}\n	w.Holder, w.Token, p.State.Token =", wiped},
	{"pauses apply by firing time", "plan.go", "func Plan(c *Chain, s State, in Input) Decision {\n", `type inForce struct {
	Cluster
	now Time
}

func (c inForce) Pauses(job string) []Span {
	return slices.DeleteFunc(c.Cluster.Pauses(job), func(s Span) bool { return s.Last < c.now })
}

func Plan(c *Chain, s State, in Input) Decision {
	if MUTANT {
		in.Cluster = inForce{in.Cluster, in.Now}
	}
`, "store"},

	// The loop.
	{"write, then act", "loop.go", "	k.pause = min(", "if MUTANT && name != SlotsKey && l.units[name].decision != nil {\nl.act(l.units[name])\n}\n	k.pause = min(", "store"},
	on("outcomes stay until they are delivered", "state.go", "delivered[o]", "store"),
	off("a new owner awaits earlier records", "loop_outbox.go", "until > l.clock.Uptime", "store, slow records"),
	off("a late grant is not used", "loop.go", "l.clock.Wall > s.Until", "store, the leader stutters"),

	// The register.
	on("promises are kept", "register/acceptor.go", "!c.Promised.above(r.Ballot)", "gossip"),
	off("empty acceptors refuse old epochs", "register/acceptor.go", "r.Ballot.Epoch < horizon", wiped),
	off("a time that is behind is refused", "register/acceptor.go", "r.Now < now-n.cfg.Skew", wrongClock),
	off("a time that is ahead is refused", "register/acceptor.go", "r.Now > now+n.cfg.Skew", wrongClock),
	off("old lists are refused", "register/acceptor.go", "r.List < n.members.Version", "gossip, a node has an old list"),
	{"an inexact read is fenced", "register/proposer.go", "		if !exact {\n", "		if !exact && !MUTANT {\n", wiped},
	off("a replaced list is fenced", "register/proposer.go", "newest.Ballot.Epoch < a.members.Fence", "gossip, a majority dies"),
	off("empty members are refilled", "register/beat.go", "k.asking == nil && p.lacks(k)", "quiet, rolling restart without disks"),
	off("keys are written before the list changes", "register/members.go", "!n.sweep()", "gossip, the members shrink to a stale node"),
	off("slow replies are awaited", "register/proposer.go", "n.now.Uptime < n.slowUntil", "gossip, slow links"),
	off("nothing wedges", "register/members.go", "c.recover()", "gossip, a majority dies"),
}

// mutantRuns is how many seeds a scenario has to notice a mutant.
const mutantRuns = "60"

// Each rule matters: once it is broken in the source, the simulation fails.
func TestMutantsAreCaught(t *testing.T) {
	testutil.Long(t, "it builds and runs the simulation for each rule")
	var changes []testutil.Mutant
	for _, m := range mutants {
		changes = append(changes, testutil.Mutant{Rule: m.rule, File: "core/" + m.file, Old: m.old, New: m.new})
	}
	binary := testutil.BuildMutants(t, "../..", changes)
	for _, m := range mutants {
		t.Run(m.rule, func(t *testing.T) {
			t.Parallel()
			cmd := exec.Command(binary, "-test.run", "^TestScenarios$/^"+regexp.QuoteMeta(strings.ReplaceAll(m.scenario, " ", "_"))+"$")
			cmd.Env = append(os.Environ(), testutil.MutantVariable+"="+m.rule, "YACRON2_SIM_SEED=0", "YACRON2_SIM_RUNS="+mutantRuns)
			out, err := cmd.CombinedOutput()
			_, found, caught := bytes.Cut(out, []byte(": seed "))
			if err == nil || !caught {
				t.Fatalf("not noticed: %v\n%s", err, out)
			}
			t.Logf("seed %s", found[:min(len(found), 60)])
		})
	}
}
