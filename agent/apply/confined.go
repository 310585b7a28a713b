package apply

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
)

// confinedWait is how long a step waits for confined workers once all other nodes are done.
const confinedWait = 500 * time.Millisecond

// confinedSwitchLimit replaces confinedWait for the switch, because a worker learns of the commit with a heartbeat.
const confinedSwitchLimit = 2 * time.Second

// askEach calls ask for all peers concurrently. The context of a confined worker is cancelled once all other
// peers have finished and the time in wait has passed.
func askEach(ctx context.Context, peers []Peer, wait time.Duration, ask func(ctx context.Context, i int, p Peer)) {
	brief, cancel := context.WithCancel(ctx)
	defer cancel()
	var trusted, confined sync.WaitGroup
	for i, p := range peers {
		if p.Confined {
			confined.Go(func() { ask(brief, i, p) })
		} else {
			trusted.Go(func() { ask(ctx, i, p) })
		}
	}
	trusted.Wait()

	timer := time.AfterFunc(wait, cancel)
	defer timer.Stop()
	confined.Wait()
}

// trusted returns the peers that are not confined workers.
func (c Cluster) trusted() []Peer {
	return slices.DeleteFunc(slices.Clone(c.Peers), func(p Peer) bool { return p.Confined })
}

// ofConfined is like ofWorker, but turns all errors into warnings, because a confined worker cannot reject a version.
func (r checkResult) ofConfined(name string, s *bundle.Signed) api.ApplyNode {
	node := r.ofWorker(name, s)
	if node.Error != "" {
		warning := api.Problem{Message: "this confined worker cannot load the version; the other nodes can still apply it"}
		node = api.ApplyNode{Node: name, Warnings: append([]api.Problem{warning}, node.Errors...)}
	}
	node.Confined = true
	node.Errors = nil
	node.Warnings = node.Warnings[:min(len(node.Warnings), maxProblems)]
	return node
}
