package chaos

import (
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

// drains returns one step that drains nodes, one after the other, until the faults end.
func (p planner) drains(duration time.Duration) []step {
	if p.setup.single() || p.setup.clock && p.setup.Store != "" { // See followsOneClock.
		return nil
	}
	at := p.between(1, 10)
	return []step{{at: at, length: duration - at, request: judge.Drain, nodes: p.shuffled()}}
}

// drainInTurn drains each node for some time, through any node that is up.
func (r *run) drainInTurn(s step) {
	const drained, inService = 8 * time.Second, 20 * time.Second
	wait := func(d time.Duration) bool {
		select {
		case <-r.ctx.Done():
			return false
		case <-time.After(d):
			return true
		}
	}
	for i, end := 0, now().Add(s.length); now().Add(drained).Before(end); i++ {
		target := s.nodes[i%len(s.nodes)]
		if nodes := r.operable(s.nodes); len(nodes) > 0 {
			_ = r.send(nodes[0], judge.Request{Action: judge.Drain, Target: target})
		}
		for try, pause := 0, drained; wait(pause); try, pause = try+1, time.Second {
			if nodes := r.operable(s.nodes); len(nodes) > 0 && r.send(nodes[try%len(nodes)], judge.Request{Action: judge.Undrain, Target: target}) == nil {
				break
			}
		}
		if !wait(inService) {
			return
		}
	}
}
