package election

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// These tests cover what test/simulation lacks: @reboot jobs, PreferLeader, and all cluster sizes up to seven.

// drawScenario draws a cluster and its network.
func drawScenario(t *rapid.T) scenario {
	sc := scenario{
		N:            rapid.IntRange(2, 7).Draw(t, "nodes"),
		Seed:         rapid.Uint64().Draw(t, "seed"),
		Distribution: rapid.SampledFrom([]Distribution{SingleLeader, Spread}).Draw(t, "distribution"),
		Free:         rapid.Bool().Draw(t, "free"),
		Loss:         rapid.SampledFrom([]int{0, 5, 30}).Draw(t, "loss"),
		Delay:        rapid.SampledFrom([]time.Duration{5, 100, 1500}).Draw(t, "delay") * time.Millisecond,
		Length:       10 * time.Second,
	}
	for i := range sc.N {
		sc.Offsets = append(sc.Offsets, rapid.OneOf(
			rapid.SampledFrom([]time.Duration{-time.Second, 0, time.Second}),
			rapid.Map(rapid.IntRange(-1000, 1000), func(ms int) time.Duration { return time.Duration(ms) * time.Millisecond }),
		).Draw(t, fmt.Sprintf("clock %d", i)))
	}
	return sc
}

// drawCuts draws cut links, one-way links and partitions of n nodes.
func drawCuts(t *rapid.T, n int) []linkCut {
	var cuts []linkCut
	node := rapid.IntRange(0, n-1)
	for range rapid.IntRange(0, 8).Draw(t, "cuts") {
		c := linkCut{From: 1 << node.Draw(t, "from"), To: 1 << node.Draw(t, "to"), OneWay: rapid.Bool().Draw(t, "one way")}
		if rapid.Bool().Draw(t, "partition") {
			c.From = rapid.UintRange(1, 1<<n-1).Draw(t, "side")
			c.To = ^c.From
		}
		c.At = time.Duration(rapid.IntRange(0, 9000).Draw(t, "at")) * time.Millisecond
		c.Last = rapid.SampledFrom([]time.Duration{50, 200, 1000, 5000}).Draw(t, "last") * time.Millisecond
		cuts = append(cuts, c)
	}
	return cuts
}

// Votes do not outlive a process, so the promise holds only without crashes.
func TestNoOneShotRunsTwice(t *testing.T) {
	launched := 0
	rapid.Check(t, func(t *rapid.T) {
		sc := drawScenario(t)
		sc.Faults = drawCuts(t, sc.N)
		w := simulate(sc)
		if launched += len(w.launches[Firing{Job: jobOneShot}]); len(w.doubled()) > 0 {
			t.Fatalf("doubled: %v\nfaults: %v", w.doubled(), sc.Faults)
		}
	})
	if launched == 0 {
		t.Fatal("it never ran: the simulation proves nothing")
	}
}

// missed lists the firings of the Leader jobs in a span of true time that did not run.
func (w *world) missed(from, to time.Duration) []string {
	var out []string
	for at := from; at < to; at += time.Second {
		for _, job := range leaderJobs {
			if f := (Firing{Job: job, At: epoch.Add(at)}); len(w.launches[f]) == 0 {
				out = append(out, fmt.Sprintf("%s at %v", job, at))
			}
		}
	}
	return out
}

// explain describes the run, for a failure message.
func (w *world) explain() string {
	text := fmt.Sprintf("refusals %v, faults %v", w.refusals, w.sc.Faults)
	for _, n := range w.nodes {
		if n.proc == nil {
			text += "\n" + n.name() + " is down"
			continue
		}
		d := Decide(Leader, true, n.proc.current(), jobTick)
		text += fmt.Sprintf("\n%s: %s, owner %s: %s", n.proc.instance, d.Action, d.Owner, d.Reason)
	}
	return text
}

// calmly makes a scenario one in which nodes follow their views over a good network.
func calmly(sc scenario) scenario {
	sc.Free, sc.Loss, sc.Delay = false, 0, min(sc.Delay, 100*time.Millisecond)
	return sc
}

func TestConnectedMajorityRunsEveryFiring(t *testing.T) {
	checks, split := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		sc := calmly(drawScenario(t))
		sc.Length = 16 * time.Second
		gone := rapid.IntRange(0, sc.N-Quorum(sc.N)).Draw(t, "nodes out of reach")
		dead := rapid.Bool().Draw(t, "dead")
		for i := range gone {
			a := (i*2 + int(sc.Seed%7)) % sc.N // the lowest names too
			switch {
			case dead:
				sc.Down = append(sc.Down, a)
			default:
				sc.Faults = append(sc.Faults, isolation(a))
			}
		}
		w := simulate(sc)
		if m := w.missed(6*time.Second, 14*time.Second); len(m) > 0 {
			t.Fatalf("missed %v\n%s", m, w.explain())
		}
		if d := w.doubled(); len(d) > 0 {
			t.Fatalf("doubled %v\n%s", d, w.explain())
		}
		checks++
		if len(w.launches[Firing{Job: jobOneShot}]) == 0 {
			// It has one chance only: nodes that start at the same moment may split
			// the votes before they see each other.
			if w.refusals[RefusedTaken] == 0 {
				t.Fatalf("the one-shot did not run, though nobody competed\n%s", w.explain())
			}
			split++
		}
		for at := 6 * time.Second; at < 14*time.Second; at += time.Second {
			n := w.preferred[Firing{Job: jobPrefer, At: epoch.Add(at)}]
			if n == 0 {
				t.Fatalf("the PreferLeader firing at %v did not run\n%s", at, w.explain())
			}
			if dead && n != 1 {
				t.Fatalf("the PreferLeader firing at %v ran %d times, want once\n%s", at, n, w.explain())
			}
		}
	})
	if split > checks/10 {
		t.Errorf("%d of %d one-shots were lost to split votes", split, checks)
	}
}
