package testcluster

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"
)

// Chaos makes the random choices of a fault injection test.
type Chaos struct {
	Duration time.Duration // of the whole test
	Rand     *rand.Rand
	Count    map[string]int // injected faults by kind, for the log
}

// NewChaos reads the duration and the seed from two environment variables, and logs them so that a
// run can be repeated. The defaults are the given duration and a random seed.
func NewChaos(tb testing.TB, durationVariable, seedVariable string, duration time.Duration) *Chaos {
	tb.Helper()
	var seed uint64
	var err error
	if v := os.Getenv(durationVariable); v != "" {
		if duration, err = time.ParseDuration(v); err != nil {
			tb.Fatal(err)
		}
	}
	if v := os.Getenv(seedVariable); v != "" {
		if seed, err = strconv.ParseUint(v, 10, 64); err != nil {
			tb.Fatal(err)
		}
	}
	if seed == 0 {
		seed = rand.Uint64()
	}
	tb.Logf("injecting faults for %v with seed %d", duration, seed)
	return &Chaos{Duration: duration, Rand: rand.New(rand.NewPCG(seed, 0)), Count: map[string]int{}}
}

// Run calls step repeatedly for a duration, with random pauses of up to maxPause.
func (c *Chaos) Run(duration, maxPause time.Duration, step func()) {
	end := time.After(duration)
	for {
		select {
		case <-time.After(time.Duration(c.Rand.Int64N(int64(maxPause)))):
			step()
		case <-end:
			return
		}
	}
}

// Pick returns a random node. It prefers one that is down, so that a test usually restores a node
// before it takes down another. There is then often a majority, but not always.
func (c *Chaos) Pick(nodes []*Node) *Node {
	picked := nodes[c.Rand.IntN(len(nodes))]
	for _, n := range nodes {
		if n.Down() && c.Rand.IntN(4) > 0 {
			picked = n
		}
	}
	return picked
}

// Down reports whether the agent is paused, stopping after Terminate, or not running.
func (n *Node) Down() bool { return n.paused.Load() || n.stopping.Load() || !n.Running() }

// Restore resumes or restarts an agent that is down. It does not wait for its API.
func (n *Node) Restore() {
	n.tb.Helper()
	switch {
	case n.stopping.Load():
		n.AwaitExit()
		n.Start()
	case !n.Running():
		n.Start()
	case n.paused.Load():
		n.Resume()
	}
}
