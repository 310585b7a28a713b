package election

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/internal/simfault"
)

// This file has what the simulated cluster does about firings that are still owed after a
// day on which nothing ran.

// scheduled returns the firing of a claim without its number.
func scheduled(f Firing) Firing {
	f.At = f.At.Truncate(time.Second)
	return f
}

// owedFrom is the first owed firing: the voters' first start fences off what was before.
const owedFrom = 4 * time.Second

// owed reports whether a firing is run however late.
func (w *world) owed(f Firing) bool {
	return w.sc.Outage && !f.At.Before(epoch.Add(owedFrom)) && f.At.Before(epoch.Add(w.sc.Length))
}

// unsettled returns the firings of a job that this process has to see run, oldest first.
func (p *process) unsettled(job string) (out []Firing) {
	if !p.world.sc.Outage {
		return nil
	}
	for at := epoch.Add(owedFrom); !at.After(p.clock().Wall); at = at.Add(time.Second) {
		f := Firing{Job: job, At: at}
		if !p.world.owed(f) {
			break
		}
		if !p.ran[f] {
			out = append(out, f)
		}
	}
	return out
}

// oldestOwed returns the oldest firing of a job whose votes have to be kept.
func (p *process) oldestOwed(job string) time.Time {
	for _, f := range p.unsettled(job) {
		return f.At
	}
	return time.Time{}
}

// considerOwed claims the firings of the previous day. A process continues a claim after losing
// ownership, because its votes block all other claimants.
func (p *process) considerOwed() {
	if !p.world.resumed {
		return
	}
	for _, job := range leaderJobs {
		for _, f := range p.unsettled(job) {
			if p.asked[f] && p.claims[f] == nil && !p.consumed[f] {
				p.open(f, 1, false)
			} else {
				p.consider(f)
			}
		}
	}
}

// drawOutage draws a run with faults before a day on which nothing runs, and without any
// afterwards. In the last seconds before it no node reaches another one. Processes live on:
// what one of them was granted when it died is lost.
func drawOutage(t *rapid.T) scenario {
	sc := drawScenario(t)
	sc.Outage, sc.Calm = true, 12*time.Second
	sc.Loss, sc.Delay = 0, min(sc.Delay, 100*time.Millisecond)
	kept := sc.Faults[:0]
	for _, f := range sc.Faults {
		if f.Kind != simfault.Crash && f.Kind != simfault.Stop {
			f.Last = min(f.Last, sc.Length-f.At)
			kept = append(kept, f)
		}
	}
	sc.Faults = kept
	alone := drawMillis(t, "alone", 5000, 9000)
	for i := range sc.N {
		sc.Faults = append(sc.Faults, simfault.Fault{Kind: simfault.Partition, A: i, Mask: 1 << i, At: alone, Last: sc.Length - alone})
	}
	return sc
}

// missing returns the owed firings that did not run.
func (w *world) missing() []string { return w.missed(owedFrom, w.sc.Length) }

func TestSimulationFiringsFromYesterdayRunOnce(t *testing.T) {
	late := 0
	rapid.Check(t, func(t *rapid.T) {
		sc := drawOutage(t)
		w := simulate(sc, rules{})
		if d := w.scheduledDoubles(); len(d) > 0 {
			t.Fatalf("doubled: %v\nfaults: %v", d, sc.Faults)
		}
		if m := w.missing(); len(m) > 0 {
			t.Fatalf("missed %v\n%s", m, w.explain())
		}
		for f, runs := range w.launches {
			if w.owed(f) && runs[0].at > sc.Length {
				late++
			}
		}
	})
	if late == 0 {
		t.Error("nothing was left for the next day")
	}
}
