package simcluster

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/simfault"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/slots"
)

// The version of the jobs in which all of them share one limit, and most belong to one node.
const (
	fleetVersion = -1
	fleetSlots   = 2
	fleetPrefix  = "on-" // of the names of these jobs, before that of the node or "any"
)

func fleetJobs() (jobs []*scheduler.Job) {
	for _, node := range []string{"n0", "n1", "n2", "any"} {
		jobs = append(jobs, job(fleetPrefix+node, "4-44/2", election.Leader, func(j *scheduler.Job) {
			j.Uses = []scheduler.Limit{{Name: "db", Slots: fleetSlots}}
			if node != "any" {
				j.Nodes = election.Selector{node}
			}
		}))
	}
	return jobs
}

// askSlots and answer connect the slot tables as the agent does.
func (p *process) askSlots(ctx context.Context, node string, own slots.NodeState) (states []slots.NodeState, err error) {
	data, err := p.shared.Question(ctx, node, own)
	if err != nil {
		return nil, err
	}
	return states, json.Unmarshal(data, &states)
}

func (p *process) answer(question json.RawMessage) (json.RawMessage, error) {
	var from slots.NodeState
	if err := json.Unmarshal(question, &from); err != nil {
		return nil, err
	}
	states, err := p.d.AnswerSlots(from)
	if err != nil {
		return nil, err
	}
	return json.Marshal(states)
}

// drawFleet draws a run of the fleet jobs in which all machines have a data directory.
func drawFleet(t *rapid.T) scenario {
	sc := drawScenario(t)
	sc.N = rapid.IntRange(3, 5).Draw(t, "nodes of the fleet")
	sc.Version, sc.Durable, sc.Free = fleetVersion, 1<<9-1, 0
	sc.Offsets, sc.Faults = make([]time.Duration, sc.N), nil
	if rapid.Bool().Draw(t, "clocks differ") {
		sc.Offsets = drawClocks(t, sc.N)
	}
	for range rapid.IntRange(0, 8).Draw(t, "faults of the fleet") {
		if f := drawFault(t, sc); f.Kind != simfault.Reload && f.Kind != simfault.Roll && f.Kind != simfault.Name {
			sc.Faults = append(sc.Faults, f)
		}
	}
	sc.Calm = 50 * time.Second
	return sc
}

// overbooked returns a run that started on a wrong node or without a free slot. The runs of a
// process end with it.
func (w *world) overbooked() string {
	var runs []launch
	for _, list := range w.account.launches {
		runs = append(runs, list...)
	}
	for i, x := range runs {
		life := w.account.lives[slices.IndexFunc(w.account.lives, func(l *life) bool { return l.instance == x.instance })]
		if life.to != 0 {
			runs[i].until = min(x.until, life.to)
		}
		if at, cancelled := w.account.cancelled[x]; cancelled {
			runs[i].until = min(runs[i].until, at)
		}
	}
	for _, x := range runs {
		if node := strings.TrimPrefix(x.job, fleetPrefix); node != "any" && node != w.machines[x.machine].name {
			return fmt.Sprintf("on a wrong node: %+v", x)
		}
		running := slices.DeleteFunc(slices.Clone(runs), func(y launch) bool { return y.at > x.at || y.until <= x.at })
		if len(running) > fleetSlots {
			return fmt.Sprintf("%d runs at %v: %+v", len(running), x.at, running)
		}
	}
	return ""
}

// starved returns a firing that has neither run nor a record although a node saw it due, or one that
// did not run after the faults were over.
func (w *world) starved() string {
	for _, j := range fleetJobs() {
		for due := 4 * time.Second; due <= 44*time.Second; due += 2 * time.Second {
			f := election.Firing{Job: j.Name, At: w.began.Add(due).UTC()}
			if len(w.account.launches[f]) == 0 &&
				(due > w.sc.Length+converging || len(w.account.losses[f]) == 0 && w.witness(f) != "" && !w.unaware(f)) {
				return "never got a slot: " + w.tell(f)
			}
		}
	}
	return ""
}

func TestSharedLimitsHold(t *testing.T) {
	explore(t, 0.1, func(rt *rapid.T) {
		w := simulate(t, drawFleet(rt))
		judge(rt, w, w.overbooked(), w.starved())
	})
}
