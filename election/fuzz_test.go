package election

import (
	"encoding/binary"
	"testing"

	"pgregory.net/rapid"
)

// hostile draws text that no decoder of this repository lets through, and some that
// collides with what honest peers say.
var hostile = rapid.OneOf(
	rapid.SampledFrom([]string{"", "c", "c1", "a", "v1:same", "v1", ":", "\x00", "\xff", "a\nb", "％", "single-leader"}),
	rapid.String(),
	rapid.StringOfN(rapid.Just('x'), 0, 2000, -1),
)

// addSeeds gives a plain test run something to do.
func addSeeds(f *testing.F) {
	for seed := range 64 {
		rng := splitMix(seed)
		data := make([]byte, 0, 16<<10)
		for len(data) < cap(data) {
			data = binary.LittleEndian.AppendUint64(data, rng.next())
		}
		f.Add(data)
	}
}

func drawHostilePeer(t *rapid.T) Peer {
	p := Peer{
		Host:                hostile.Draw(t, "host"),
		Status:              rapid.OneOf(rapid.SampledFrom(Statuses()), rapid.Just(StatusAgreed), rapid.Just(Status("odd"))).Draw(t, "status"),
		NodeName:            hostile.Draw(t, "name"),
		InstanceID:          hostile.Draw(t, "instance"),
		JobSetID:            hostile.Draw(t, "job set"),
		MismatchStreak:      rapid.Int().Draw(t, "streak"),
		MutualAgreeing:      rapid.SliceOfN(hostile, 0, 8).Draw(t, "mutual"),
		QuorateVouched:      rapid.SliceOfN(hostile, 0, 8).Draw(t, "vouched"),
		DeclaredSize:        rapid.Int().Draw(t, "size"),
		DeclaredPolicy:      Distribution(hostile.Draw(t, "policy")),
		DeclaredElectLeader: rapid.Ptr(rapid.Bool(), true).Draw(t, "elect"),
		Stopping:            rapid.Bool().Draw(t, "stopping"),
	}
	for range rapid.IntRange(0, 8).Draw(t, "members") {
		p.Members = append(p.Members, Member{
			NodeName: hostile.Draw(t, "member"), InstanceID: hostile.Draw(t, "instance"),
			Agreed: rapid.Bool().Draw(t, "agreed"), Stopping: rapid.Bool().Draw(t, "member stopping"),
		})
	}
	return p
}

func FuzzView(f *testing.F) {
	addSeeds(f)
	f.Fuzz(rapid.MakeFuzz(func(t *rapid.T) {
		s := State{
			NodeName: "c", InstanceID: "c1", JobSetID: "v1:same", ElectLeader: rapid.Bool().Draw(t, "elect"),
			Distribution:   Distribution(hostile.Draw(t, "distribution")),
			ConfiguredSize: rapid.IntRange(-3, 9).Draw(t, "configured"),
			Rounds:         rapid.IntRange(0, 4).Draw(t, "rounds"),
			Stopping:       rapid.Bool().Draw(t, "stopping"),
		}
		for range rapid.IntRange(0, 6).Draw(t, "peers") {
			s.Peers = append(s.Peers, drawHostilePeer(t))
		}
		v := NewView(s)
		checkView(t, v)
		r := v.Report(nil)
		if len(r.Members) > len(s.Peers)+1 {
			t.Errorf("%d members of %d peers", len(r.Members), len(s.Peers))
		}
	}))
}

func FuzzObserve(f *testing.F) {
	addSeeds(f)
	f.Fuzz(rapid.MakeFuzz(func(t *rapid.T) {
		row := drawHostilePeer(t)
		p := drawHostilePeer(t)
		o := Observation{Scheduled: rapid.Bool().Draw(t, "scheduled"), Report: Report{
			NodeName: p.NodeName, InstanceID: p.InstanceID, JobSetID: p.JobSetID, Size: p.DeclaredSize, Policy: p.DeclaredPolicy,
			ElectLeader: p.DeclaredElectLeader, Members: p.Members, MutualAgreeing: p.MutualAgreeing,
			QuorateVouched: p.QuorateVouched, Stopping: p.Stopping,
		}}
		if rapid.Bool().Draw(t, "fails") {
			o.Failure = &Failure{Untrusted: rapid.Bool().Draw(t, "untrusted"), Text: p.Host}
		}
		next := Observe(row, testSelf, o)
		if next.Host != row.Host {
			t.Errorf("the row of %q became that of %q", row.Host, next.Host)
		}
		answered := o.Failure == nil
		if answered != (next.LastError == "") {
			t.Errorf("the last error %q does not match the failure %v", next.LastError, o.Failure)
		}
		if answered && !next.Status.Fresh() {
			t.Errorf("got the status %s after an answer, want a fresh status", next.Status)
		}
		if answered && next.Status == StatusAgreed {
			if p.JobSetID != testSelf.JobSetID {
				t.Errorf("agreed with the job set %q, want only %q", p.JobSetID, testSelf.JobSetID)
			}
			if p.NodeName == testSelf.NodeName {
				t.Errorf("agreed with a peer that uses this node's name %q", p.NodeName)
			}
		}
	}))
}
