package contacttest

import (
	"context"
	"hash/crc32"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/core"
)

const (
	// settleTime is enough for nodes to connect or to notice a cut, and for a contact to become too old to be reused.
	settleTime = 15 * time.Second
	// callTimeout limits one call of a node.
	callTimeout = 3 * time.Second
	// tolerance is how much of an absence a backend may fail to confirm.
	tolerance = time.Second
)

// cluster is the state of one case.
type cluster struct {
	Setup
	t         *testing.T
	net       *Network
	startNode StartFunc

	nodes       map[string]Node
	lastContact time.Time // when the runner sent its last acknowledged message, according to MakeContact
}

// pass advances the clock of the bubble.
func pass(d time.Duration) { <-time.After(d) }

// process describes a healthy process of a node, which uses the same journal as the node's earlier processes.
func (c *cluster) process(name string) Process {
	holder := core.Holder(crc32.ChecksumIEEE([]byte(name)))
	return Process{Name: name, Holder: holder, JobSetID: "v1:same", Now: time.Now}
}

// start starts a process, after it has crashed the previous process of that node.
func (c *cluster) start(p Process) {
	c.crash(p.Name)
	c.nodes[p.Name] = c.startNode(p)
}

// replace restarts a node with an empty journal, and therefore with a new holder.
func (c *cluster) replace(name string) {
	successor := c.process(name)
	successor.Holder++
	c.start(successor)
}

func (c *cluster) crash(name string) {
	if n := c.nodes[name]; n != nil {
		n.Crash()
		delete(c.nodes, name)
	}
}

// majorityWithout returns a majority of the witnesses that does not include a node.
func (c *cluster) majorityWithout(name string) []string {
	return without(c.Witnesses, name)[:len(c.Witnesses)/2+1]
}

func without(names []string, name string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(other string) bool { return other == name })
}

// cut cuts both directions of the links between a node and other hosts.
func (c *cluster) cut(name string, others ...string) (heal func()) {
	eachLink := func(change func(from, to string)) {
		for _, other := range others {
			change(name, other)
			change(other, name)
		}
	}
	eachLink(c.net.Cut)
	return func() { eachLink(c.net.Heal) }
}

// tryContact calls MakeContact on a node, and returns when the acknowledged message was sent.
func (c *cluster) tryContact(name string) (sent time.Time, err error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), callTimeout)
	defer cancel()
	called := time.Now()
	age, err := c.nodes[name].MakeContact(ctx)
	assert.LessOrEqual(c.t, time.Since(called), callTimeout, "MakeContact should end with its context")
	return called.Add(-age), err
}

// makeContact requires that the runner makes contact.
func (c *cluster) makeContact() {
	c.t.Helper()
	sent, err := c.tryContact(c.Runner)
	require.NoError(c.t, err, "the runner should make contact")
	c.lastContact = sent
}

// tryAbsence asks the observer about the runner's original holder.
func (c *cluster) tryAbsence() (time.Duration, error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), callTimeout)
	defer cancel()
	called := time.Now()
	absence, err := c.nodes[c.Observer].Absence(ctx, c.process(c.Runner).Holder)
	assert.LessOrEqual(c.t, time.Since(called), callTimeout, "Absence should end with its context")
	return absence, err
}

// checkAbsence checks the safety property: the absence that the observer confirms does not include the last contact.
func (c *cluster) checkAbsence() time.Duration {
	c.t.Helper()
	sinceContact := time.Since(c.lastContact)
	absence, err := c.tryAbsence()
	require.NoError(c.t, err, "the observer should get an answer")
	assert.LessOrEqual(c.t, absence, sinceContact, "the absence should begin after the runner's last contact")
	return absence
}

// checkAbsenceLasts is like checkAbsence, and also checks that the observer confirms at least the given length.
func (c *cluster) checkAbsenceLasts(length time.Duration) {
	c.t.Helper()
	assert.GreaterOrEqual(c.t, c.checkAbsence(), length-tolerance, "the confirmed absence")
}
