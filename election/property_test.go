package election

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"
)

// verdicts lists everything that a view says, but for the order of the rows.
func verdicts(v *View) map[string]any {
	all := observed(v, []string{"a", "backup", "tick"})
	all["policies"] = v.Conflicts().Policies
	all["claim size"] = v.ClaimSize()
	for _, policy := range []Policy{Leader, PreferLeader, EveryNode} {
		for _, job := range []string{"a", "backup"} {
			all[fmt.Sprint(policy, job)] = []Decision{
				Decide(policy, true, v, job), DecideReboot(policy, true, v, job, false),
			}
		}
	}
	return all
}

// drawState draws what a node may know of a cluster that is far from well.
func drawState(t *rapid.T) State {
	names := []string{"a", "b", "c", "d", "e", "f"}
	name := rapid.SampledFrom(names)
	list := rapid.SliceOfN(name, 0, 6)
	sizes := rapid.SampledFrom([]int{0, 3, 4, 5})
	s := State{
		Backend: "gossip", NodeName: "c", InstanceID: "c1", JobSetID: "v1:same",
		ElectLeader: true, Distribution: rapid.SampledFrom([]Distribution{SingleLeader, Spread}).Draw(t, "distribution"),
		Rounds: rapid.IntRange(0, 4).Draw(t, "rounds"), Stopping: rapid.IntRange(0, 9).Draw(t, "stopping") == 0,
	}
	for i := range rapid.IntRange(0, 6).Draw(t, "peers") {
		p := Peer{
			Host:           fmt.Sprintf("h%d:1", i),
			Status:         rapid.SampledFrom(append(Statuses(), StatusAgreed, StatusAgreed, StatusAgreed)).Draw(t, "status"),
			NodeName:       name.Draw(t, "name"),
			DeclaredSize:   sizes.Draw(t, "declared size"),
			DeclaredPolicy: rapid.SampledFrom([]Distribution{"", s.Distribution, Spread}).Draw(t, "declared policy"),
			Stopping:       rapid.IntRange(0, 9).Draw(t, "peer stopping") == 0,
		}
		p.InstanceID = fmt.Sprintf("%s%d", p.NodeName, i+2) // each row another process
		if p.Status == StatusUnknown {
			p = Peer{Host: p.Host, Status: p.Status}
		}
		if p.Status.Fresh() {
			p.MutualAgreeing, p.QuorateVouched = list.Draw(t, "mutual"), list.Draw(t, "vouched")
			for _, m := range list.Draw(t, "members") {
				p.Members = append(p.Members, Member{
					NodeName: m, InstanceID: fmt.Sprintf("%s%d", m, rapid.IntRange(1, 4).Draw(t, "instance")), Agreed: rapid.Bool().Draw(t, "agreed"),
					Stopping: rapid.IntRange(0, 9).Draw(t, "member stopping") == 0,
				})
			}
		}
		s.Peers = append(s.Peers, p)
	}
	s.ConfiguredSize = len(s.Peers) + 1
	return s
}

func TestViewIsIndependentOfTheOrderOfRows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawState(t)
		want := verdicts(NewView(s))
		s.Peers = rapid.Permutation(s.Peers).Draw(t, "order")
		if got := verdicts(NewView(s)); !reflect.DeepEqual(got, want) {
			for k := range got {
				if !reflect.DeepEqual(got[k], want[k]) {
					t.Errorf("%s: %v, then %v", k, want[k], got[k])
				}
			}
		}
	})
}

// checkView checks the invariants of a view, which hold for any peer reports.
func checkView(t assert.TestingT, v *View) {
	checkNameSets(t, v)
	checkQuorum(t, v)
	checkLeader(t, v)
	for _, policy := range []Policy{Leader, PreferLeader, EveryNode, ""} {
		checkDecisions(t, v, policy)
	}
}

func checkNameSets(t assert.TestingT, v *View) {
	sets := map[string][]string{
		"mutual": v.MutualAgreeing(), "bridges": v.BridgeCandidates(), "eligible": v.Eligible(),
		"unconfirmed": v.UnconfirmedContenders(), "available": v.AvailableContenders(), "conflicts": v.Conflicts().Names,
	}
	for what, set := range sets {
		if !slices.IsSorted(set) {
			t.Errorf("%s is not sorted: %q", what, set)
		}
		if slices.Contains(set, "") {
			t.Errorf("%s names nobody: %q", what, set)
		}
	}
	for _, what := range []string{"bridges", "eligible", "unconfirmed", "available"} {
		if slices.Contains(sets[what], v.NodeName()) {
			t.Errorf("%s names this node: %q", what, sets[what])
		}
	}
}

func checkQuorum(t assert.TestingT, v *View) {
	if v.Size() < 1 {
		t.Errorf("size %d, want at least 1", v.Size())
	}
	if v.ClaimSize() < v.Size() {
		t.Errorf("claim size %d, want at least the size %d", v.ClaimSize(), v.Size())
	}
	if 2*v.Quorum() <= v.Size() || v.Quorum() > v.Size() {
		t.Errorf("quorum %d, want a majority of %d", v.Quorum(), v.Size())
	}
	if v.Quorate() != (1+len(v.MutualAgreeing()) >= v.Quorum()) {
		t.Errorf("quorate %v with %q of %d", v.Quorate(), v.MutualAgreeing(), v.Size())
	}
}

func checkLeader(t assert.TestingT, v *View) {
	if leader := v.Leader(); leader != "" {
		if !v.Quorate() {
			t.Errorf("leader %q, want none without a quorum", leader)
		}
		vouchedFor := slices.Contains(v.Eligible(), leader) || slices.Contains(v.UnconfirmedContenders(), leader)
		if leader != v.NodeName() && !vouchedFor {
			t.Errorf("leader %q is neither this node nor vouched for", leader)
		}
	}
	if v.IsLeader() && slices.Contains(v.Conflicts().Names, v.NodeName()) {
		t.Errorf("a node leads whose name another process uses")
	}
	ownsLeaderJobs := v.IsLeader() || v.IsJobOwner("x")
	ownsPreferLeaderJobs := v.IsAvailableLeader() || v.IsAvailableOwner("x")
	if v.Stopping() && ownsLeaderJobs {
		t.Errorf("a stopping node owns Leader jobs")
	}
	if v.Stopping() && ownsPreferLeaderJobs {
		t.Errorf("a stopping node owns PreferLeader jobs")
	}
	if !v.Settled() && ownsPreferLeaderJobs {
		t.Errorf("a node owns PreferLeader jobs before its view has settled")
	}
}

func checkDecisions(t assert.TestingT, v *View, policy Policy) {
	d, boot := Decide(policy, true, v, "x"), DecideReboot(policy, true, v, "x", false)
	for _, d := range []Decision{d, boot} {
		if d.Code == "" {
			t.Errorf("%s: the decision %+v lacks a code", policy, d)
		}
		if d.Reason == "" || len(d.Reason) > 4096 {
			t.Errorf("%s: the reason for %s has %d bytes, want 1 to 4096", policy, d.Code, len(d.Reason))
		}
	}
	if d.Action != Run && d.Action != Skip {
		t.Errorf("%s: action %s, want run or skip", policy, d.Action)
	}
	if boot.Action == Skip || boot.Action == Abandon {
		t.Errorf("%s: action %s for @reboot, want run or defer", policy, boot.Action)
	}
	if boot.Action == Run && d.Action != Run {
		t.Errorf("%s: an @reboot job runs, although the action for other jobs is %s", policy, d.Action)
	}
	runsLeaderJob := policy == Leader && d.Action == Run
	if runsLeaderJob && v.Conflict() {
		t.Errorf("a Leader job runs during a conflict")
	}
	if runsLeaderJob && !v.Quorate() {
		t.Errorf("a Leader job runs without a quorum")
	}
}

func TestViewInvariants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { checkView(t, NewView(drawState(t))) })
}

// settle lets a cluster with the given reach (reach[i][j]: i reads j's state) exchange
// until nothing changes, and returns the views. adjust changes the state of each node.
func settle(t *rapid.T, reach [][]bool, d Distribution, adjust ...func(node int, s *State)) []*View {
	n := len(reach)
	rows := make([][]Peer, n)
	views := make([]*View, n)
	compute := func(i int) *View {
		s := State{
			NodeName: fmt.Sprintf("n%d", i), InstanceID: fmt.Sprintf("i%d", i), JobSetID: "v1:same",
			ElectLeader: true, Distribution: d, ConfiguredSize: n, Rounds: 9, Peers: slices.Clone(rows[i]),
		}
		for _, f := range adjust {
			f(i, &s)
		}
		return NewView(s)
	}
	for i := range n {
		for j := range n {
			if i != j {
				rows[i] = append(rows[i], Peer{Host: fmt.Sprintf("n%d:1", j), Status: StatusUnknown})
			}
		}
		views[i] = compute(i)
	}
	for round := 0; ; round++ {
		if round > 3*n+3 {
			t.Fatalf("views still change after %d rounds", round)
		}
		before := make([]Report, n)
		for i := range n {
			before[i] = views[i].Report(nil)
		}
		for i := range n {
			k := 0
			for j := range n {
				if i == j {
					continue
				}
				o := Observation{Scheduled: true, Report: before[j]}
				if !reach[i][j] {
					o = Observation{Scheduled: true, Failure: &Failure{Text: "cut"}}
				}
				rows[i][k] = Observe(rows[i][k], Self{NodeName: fmt.Sprintf("n%d", i), InstanceID: fmt.Sprintf("i%d", i), JobSetID: "v1:same"}, o)
				k++
			}
			views[i] = compute(i)
		}
		same := true
		for i := range n {
			same = same && reflect.DeepEqual(before[i], views[i].Report(nil))
		}
		if same {
			return views
		}
	}
}

func drawDistribution(t *rapid.T) Distribution {
	return rapid.SampledFrom([]Distribution{SingleLeader, Spread}).Draw(t, "distribution")
}

// TestViewsUnderACleanPartitionAgree: at most one side has a quorum, and all its
// members name the same leader and owners.
func TestViewsUnderACleanPartitionAgree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 9).Draw(t, "n")
		side := rapid.SliceOfN(rapid.IntRange(0, 2), n, n).Draw(t, "sides")
		reach := make([][]bool, n)
		for i := range reach {
			reach[i] = make([]bool, n)
			for j := range reach[i] {
				reach[i][j] = side[i] == side[j]
			}
		}
		var first *View
		quorate := 0
		for i, v := range settle(t, reach, drawDistribution(t)) {
			checkView(t, v)
			if !v.Quorate() {
				continue
			}
			quorate++
			if v.Conflict() {
				t.Fatalf("n%d sees a conflict", i)
			}
			if first == nil {
				first = v
				continue
			}
			if v.Leader() != first.Leader() || v.AvailableLeader() != first.AvailableLeader() {
				t.Fatalf("%s names %s, %s names %s", first.NodeName(), first.Leader(), v.NodeName(), v.Leader())
			}
			for _, job := range []string{"a", "b", "c", "d"} {
				if v.JobOwner(job) != first.JobOwner(job) || v.AvailableOwner(job) != first.AvailableOwner(job) {
					t.Fatalf("%s gives %s to %s, %s to %s", first.NodeName(), job, first.JobOwner(job), v.NodeName(), v.JobOwner(job))
				}
			}
		}
		most := 0
		for s := range 3 {
			size := 0
			for _, x := range side {
				if x == s {
					size++
				}
			}
			most = max(most, size)
		}
		if want := most >= Quorum(n); want != (quorate == most && quorate > 0) {
			t.Fatalf("the largest side has %d of %d, and %d nodes are quorate", most, n, quorate)
		}
	})
}

// drawLinks draws a reach for settle in which any link may be cut, in either direction.
func drawLinks(t *rapid.T) [][]bool {
	n := rapid.IntRange(2, 8).Draw(t, "n")
	reach := make([][]bool, n)
	for i := range reach {
		reach[i] = make([]bool, n)
	}
	for i := range n {
		for j := range n {
			reach[i][j] = i == j || rapid.IntRange(0, 3).Draw(t, fmt.Sprintf("%d reaches %d", i, j)) > 0
		}
	}
	return reach
}

// TestOneNodeLeadsOverAnyLinks: in any topology, exactly one node leads and one owns each job if some
// node has a majority. Otherwise none does.
func TestOneNodeLeadsOverAnyLinks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		reach := drawLinks(t)
		want := 0
		leaders, owners := 0, make(map[string]int)
		jobs := []string{"a", "b", "c", "d"}
		for _, v := range settle(t, reach, drawDistribution(t)) {
			checkView(t, v)
			if v.Quorate() {
				want = 1
			}
			if v.IsLeader() {
				leaders++
			}
			for _, job := range jobs {
				if v.IsJobOwner(job) {
					owners[job]++
				}
			}
		}
		if leaders != want {
			t.Errorf("%d nodes lead, want %d", leaders, want)
		}
		for _, job := range jobs {
			if owners[job] != want {
				t.Errorf("%d nodes own %s, want %d", owners[job], job, want)
			}
		}
	})
}

func drawReport(t *rapid.T) Report {
	name := rapid.SampledFrom([]string{"a", "b", ""})
	return Report{
		NodeName: name.Draw(t, "name"), InstanceID: rapid.SampledFrom([]string{"ia", "ib", ""}).Draw(t, "instance"),
		JobSetID: rapid.SampledFrom([]string{"v1:same", "v1:other", "v2:same", ""}).Draw(t, "job set"),
	}
}

// TestObserveIsIdempotentBetweenRounds: an extra exchange with the same report changes nothing.
func TestObserveIsIdempotentBetweenRounds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		row := Peer{Host: "h:1", Status: StatusUnknown}
		for range rapid.IntRange(0, 6).Draw(t, "rounds") {
			o := Observation{Scheduled: rapid.Bool().Draw(t, "scheduled"), Report: drawReport(t)}
			if rapid.Bool().Draw(t, "fails") {
				o = Observation{Failure: &Failure{Untrusted: rapid.Bool().Draw(t, "untrusted"), Text: "x"}}
			}
			before := row
			row = Observe(row, testSelf, o)
			if row.MismatchStreak > before.MismatchStreak && !o.Scheduled {
				t.Fatal("an extra exchange added to the streak")
			}
			o.Scheduled = false
			if again := Observe(row, testSelf, o); !reflect.DeepEqual(again, row) {
				t.Fatalf("once %+v\ntwice %+v", row, again)
			}
		}
	})
}

// TestOneShotRecordsMergeInAnyOrder: merging records is commutative and idempotent.
func TestOneShotRecordsMergeInAnyOrder(t *testing.T) {
	type told struct{ Job, Holder string }
	gen := rapid.Custom(func(t *rapid.T) told {
		return told{rapid.SampledFrom([]string{"x", "y", "z"}).Draw(t, "job"), rapid.SampledFrom([]string{"i1", "i2", ""}).Draw(t, "holder")}
	})
	learn := func(all []told, own bool) *OneShots {
		v := rebooted()
		if own {
			ask(v, "i9", "x")
		}
		for _, r := range all {
			v.LearnRan("v1:same", []string{r.Job}, map[string]string{r.Job: r.Holder})
		}
		return v
	}
	rapid.Check(t, func(t *rapid.T) {
		all, own := rapid.SliceOfN(gen, 0, 6).Draw(t, "told"), rapid.Bool().Draw(t, "own vote")
		want := learn(all, own)
		other := append(rapid.Permutation(all).Draw(t, "order"), all...)
		got := learn(other, own)
		if !slices.Equal(got.RanJobs(), want.RanJobs()) || !maps.Equal(got.RanHolders(), want.RanHolders()) {
			t.Fatalf("%v held by %v, then %v held by %v", want.RanJobs(), want.RanHolders(), got.RanJobs(), got.RanHolders())
		}
	})
}
