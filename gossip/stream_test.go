package gossip

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/core/register"
)

func TestUnchangedBeatIsSentOncePerListOfMembers(t *testing.T) {
	o := &outlet{queue: make(chan *register.Message, outletQueue)}
	for version := uint64(1); version <= 2; version++ {
		list := register.Members{Version: version, Nodes: []string{"a"}}
		o.send(register.Message{Members: list, Requests: make([]register.Request, 1)})
		beat := register.Message{Members: list, Beat: &register.Beat{Process: 1}}
		if first, second := o.send(beat), o.send(beat); !first || second {
			t.Errorf("list %d: sent the first beat: %t, the second: %t", version, first, second)
		}
	}
}

func TestLargeBeatsDoNotPileUp(t *testing.T) {
	o := &outlet{queue: make(chan *register.Message, outletQueue)}
	m := register.Message{Beat: &register.Beat{Copies: make([]register.Copy, manyKeys)}}
	if !o.send(m) {
		t.Fatal("the first beat was not queued")
	}
	if o.send(m) {
		t.Error("the beat was repeated before it had arrived")
	}
	m.Requests = make([]register.Request, 1)
	if !o.send(m) {
		t.Error("a request was dropped together with the beat")
	}
}

func TestCloggedStreamDropsOnlyLargeBatches(t *testing.T) {
	o := &outlet{queue: make(chan *register.Message, outletQueue)}
	o.clogged.Store(true)
	if o.send(register.Message{Requests: make([]register.Request, manyKeys)}) {
		t.Error("a large batch was queued")
	}
	if !o.send(register.Message{Requests: make([]register.Request, 1)}) {
		t.Error("a single request was dropped")
	}
}

func TestUnconfirmedBeatIsRepeatedRarelyToABystander(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		isBystander := true
		o := &outlet{queue: make(chan *register.Message, outletQueue), bystander: func() bool { return isBystander }}
		offer := func(upto uint64) bool {
			return o.send(register.Message{Beat: &register.Beat{Upto: upto, Copies: []register.Copy{{Key: "job"}}}})
		}
		assert.True(t, offer(1), "the first beat should be sent")
		assert.False(t, offer(1), "an early repetition should be dropped")
		assert.True(t, offer(2), "a different beat should be sent")
		<-time.After(bystanderRepeatAfter)
		assert.True(t, offer(2), "a late repetition should be sent")
		isBystander = false
		assert.True(t, offer(2), "a candidate should get every repetition")
	})
}
