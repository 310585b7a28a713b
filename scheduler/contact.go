package scheduler

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// contactEvery is the pause after a contact with the cluster, and contactRetry the pause after a failed attempt.
	contactEvery, contactRetry = 2 * time.Second, 500 * time.Millisecond
	// contactTimeout limits one request. It allows for a busy link, and leaves time for another attempt within
	// MinLostAfter.
	contactTimeout = 8 * time.Second
)

// contact exchanges the messages that lostAfter needs. It sends nothing unless a run with that key is in progress.
type contact struct {
	*self
	*tasks
	loop  *core.Loop
	clock *clock
	store *storeStatus

	maintaining bool
	confirming  map[core.Holder]bool
}

// maintain keeps making contact in the background for as long as the loop needs it.
func (c *contact) maintain() {
	if c.maintaining || !c.loop.NeedsContact() {
		return
	}
	c.maintaining = true
	c.spawn(func() {
		for c.loop.NeedsContact() && c.ctx.Err() == nil {
			pause := contactRetry
			if asked, age, err := c.ask(Coordinator.MakeContact); err == nil {
				c.loop.InContact(asked-age, c.clock.reading())
				pause = contactEvery
			}
			c.mu.unlocked(func() { _ = timing.Sleep(c.ctx, pause) })
		}
		c.maintaining = false
	})
}

// confirm asks in the background how long some holders have been absent. After a failure, the loop asks again.
func (c *contact) confirm(holders []core.Holder) {
	for _, h := range holders {
		if c.confirming[h] {
			continue
		}
		c.confirming[h] = true
		c.spawn(func() {
			defer delete(c.confirming, h)
			asked, length, err := c.ask(func(to Coordinator, ctx context.Context) (time.Duration, error) { return to.Silence(ctx, h) })
			if err == nil {
				c.loop.AbsenceConfirmed(h, asked, length)
				c.wakeLoop()
			}
		})
	}
}

// ask calls the coordinator, and returns the uptime before the call with the answer. It releases mu temporarily.
func (c *contact) ask(question func(Coordinator, context.Context) (time.Duration, error)) (asked, answer core.Time, err error) {
	to := c.store.coordinator
	if to == nil {
		return 0, 0, errNoStore
	}
	ctx, cancel := context.WithTimeout(c.ctx, contactTimeout)
	defer cancel()
	asked = c.clock.reading().Uptime
	var length time.Duration
	c.mu.unlocked(func() { length, err = question(to, ctx) })
	return asked, lengthOf(length), err
}
