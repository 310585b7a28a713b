package leasetest

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"
)

// testPages checks that every process reads the newest page of every other process, including a process that has
// exited.
func testPages(t *testing.T, s *Setup) {
	a, b := s.open(t, 0), s.open(t, 1)
	put := func(c *client, page []byte) {
		t.Helper()
		if err := c.PutPage(c.ctx(), page); err != nil {
			t.Fatalf("%s writes a page of %d bytes: %v", c.NodeName, len(page), err)
		}
	}
	// expect reads until the expected pages have arrived. Pages are identified by instance ID.
	expect := func(c *client, want map[string]string) {
		t.Helper()
		got := map[string]string{}
		defer c.keep("reads", 100*time.Millisecond, func() error { _, err := c.Read(c.t.Context()); return err })()
		for ctx := c.ctx(); !maps.Equal(got, want); {
			pages, err := c.Pages(ctx)
			if err != nil {
				t.Fatalf("%s has read %d pages of %d: %v", c.NodeName, len(got), len(want), err)
			}
			for _, p := range pages {
				if p.InstanceID == c.InstanceID {
					t.Errorf("%s reads its own page", c.NodeName)
				}
				got[p.InstanceID] = p.NodeName + " " + string(p.Data)
			}
		}
	}

	if pages, err := b.Pages(b.ctx()); err != nil || len(pages) > 0 {
		t.Fatalf("a new record has %d pages: %v", len(pages), err)
	}
	full := make([]byte, a.PageLimit())
	for i := range full {
		full[i] = byte(rand.N(256)) //nolint:gosec // not used for security
	}
	put(a, full)
	expect(b, map[string]string{a.InstanceID: a.NodeName + " " + string(full)})
	for i := range 5 {
		put(a, bytes.Repeat([]byte{'a'}, i))
	}
	expect(b, map[string]string{a.InstanceID: a.NodeName + " aaaa"})
	// A busy node changes its page all the time. No rate limit may make the readers wait for seconds.
	busy, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for i := range 30 {
		put(a, fmt.Append(nil, i))
		if busy.Err() != nil {
			t.Fatalf("only %d changes were read within a minute", i)
		}
		expect(b, map[string]string{a.InstanceID: fmt.Sprint(a.NodeName, " ", i)})
	}
	put(a, []byte("aaaa"))
	expect(b, map[string]string{a.InstanceID: a.NodeName + " aaaa"})
	put(b, []byte("b"))
	expect(a, map[string]string{b.InstanceID: b.NodeName + " b"})

	// The next process of a node reads the page of its predecessor, and then replaces it.
	next := &client{NodeName: a.NodeName, InstanceID: fmt.Sprintf("%032x", 0xb0), t: t}
	next.Store = s.Open(t, Process{Identity: next.Identity, Logger: logger(t)}).Store
	defer next.Close()
	expect(next, map[string]string{a.InstanceID: a.NodeName + " aaaa", b.InstanceID: b.NodeName + " b"})
	put(next, []byte("next"))
	expect(b, map[string]string{next.InstanceID: a.NodeName + " next"})
	last := s.open(t, 2)
	expect(last, map[string]string{next.InstanceID: a.NodeName + " next", b.InstanceID: b.NodeName + " b"})
}
