package lease

import (
	"bytes"
	"context"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// inbox collects the pages that a member received.
type inbox struct {
	mu    sync.Mutex
	pages map[string]string // by instance
}

func (i *inbox) receive(pages []Page) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.pages == nil {
		i.pages = map[string]string{}
	}
	for _, p := range pages {
		i.pages[p.InstanceID] = string(p.Data)
	}
}

func (i *inbox) want(t *testing.T, want map[string]string) {
	t.Helper()
	i.mu.Lock()
	defer i.mu.Unlock()
	if !maps.Equal(i.pages, want) {
		t.Errorf("received %v, want %v", i.pages, want)
	}
}

func TestPages(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		var atA, atB, atNext inbox
		a, b := joinBy(t, world.open(0), atA.receive), joinBy(t, world.open(1), atB.receive)
		one, two := a.store.who.InstanceID, b.store.who.InstanceID
		a.Publish([]byte("a1"), nil)
		b.Publish([]byte("b1"), nil)
		pass(time.Second)
		atA.want(t, map[string]string{two: "b1"})
		atB.want(t, map[string]string{one: "a1"})

		// While the store cannot be reached, only the newest page waits.
		world.mu.Lock()
		before := len(world.pages)
		world.mu.Unlock()
		a.store.setCut(true)
		stored := make(chan string, 2)
		a.Publish([]byte("a2"), func() { stored <- "a2" })
		pass(2 * time.Second)
		a.Publish([]byte("a3"), func() { stored <- "a3" })
		pass(2 * time.Second)
		if len(stored) > 0 {
			t.Errorf("%s counts as stored during the outage", <-stored)
		}
		a.store.setCut(false)
		pass(2 * time.Second)
		atB.want(t, map[string]string{one: "a3"})
		if len(stored) != 1 || <-stored != "a3" {
			t.Error("only a3 must count as stored")
		}
		world.mu.Lock()
		if n := len(world.pages) - before; n != 1 {
			t.Errorf("%d pages were written after the outage, want 1", n)
		}
		world.mu.Unlock()

		a.Publish(bytes.Repeat([]byte("x"), a.PageLimit()+1), nil)
		pass(time.Second)
		if a.log.Count("too large") != 1 {
			t.Error("a page above the limit was not reported")
		}

		// The last page is stored before the process ends. The next process of the same node
		// receives it before it writes its own.
		a.Publish([]byte("a4"), nil)
		a.stop(t)
		again := world.open(0)
		again.who.InstanceID = "next"
		next := joinBy(t, again, func(pages []Page) {
			atNext.receive(pages)
			world.mu.Lock()
			defer world.mu.Unlock()
			if world.pages[len(world.pages)-1].InstanceID == "next" {
				t.Error("the former page was replaced before it was read")
			}
		})
		next.Publish([]byte("n1"), nil)
		pass(time.Second)
		atNext.want(t, map[string]string{one: "a4", two: "b1"})
		atB.want(t, map[string]string{one: "a4", "next": "n1"})
		if next.log.Count("node's name") > 0 {
			t.Error("the process before was taken for a duplicate")
		}
		next.stop(t)
		b.stop(t)
	})
}

// Nodes with one name are reported, and the one that leads keeps leading.
func TestDuplicateNamesAreReported(t *testing.T) {
	inBubble(t, func(t *testing.T, world *memory) {
		a := join(t, world, 0)
		pass(time.Second)
		twin := world.open(1)
		twin.who.NodeName = a.store.who.NodeName
		b := joinBy(t, twin, nil)
		pass(time.Minute)
		if a.log.Count("node's name") != 1 {
			t.Errorf("reported %d times", a.log.Count("node's name"))
		}
		a.Publish([]byte("a"), nil)
		pass(time.Second)
		if b.log.Count("node's name") != 1 {
			t.Errorf("the other one has reported it %d times", b.log.Count("node's name"))
		}
		if !a.View().IsLeader() || b.View().IsLeader() {
			t.Error("the holder does not lead any more")
		}
		a.stop(t)
		b.stop(t)
	})
}

// pacedStore asks for a minute between two pages.
type pacedStore struct{ Store }

func (pacedStore) PagePause() time.Duration { return time.Minute }

func TestPagesKeepThePauseOfTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pages{cfg: &Config{Store: pacedStore{}}}
		rest := func() time.Duration {
			start := time.Now()
			p.pauseAfterWrite(t.Context())
			return time.Since(start)
		}
		if got := rest(); got != time.Minute {
			t.Errorf("the pause is %v", got)
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go p.AwaitPage(ctx, func([]byte) bool { return false })
		if got := rest(); got != pagePause {
			t.Errorf("while a page is awaited, the pause is %v", got)
		}
	})
}
