package feed

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
)

const kept = 100

func all(*Message) bool { return true }

func addEvents(f *Feed, kind, job string, n int) {
	for range n {
		f.Add(Message{Kind: kind, Job: job})
	}
}

// read returns the available messages without blocking.
func read(t *testing.T, r *Reader) (ids []string, lost int) {
	t.Helper()
	for {
		events, missed, _ := r.take()
		if lost += missed; len(events) == 0 {
			return ids, lost
		}
		for _, e := range events {
			ids = append(ids, e.ID)
		}
	}
}

func TestFeedFromNowOn(t *testing.T) {
	f := New("abc", kept)
	addEvents(f, api.EventMissed, "a", 3)
	r, known := f.Reader(all, "", 0)
	assert.True(t, known, "an empty ID should count as known")
	ids, lost := read(t, r)
	assert.Empty(t, ids, "events from before the reader was created")
	assert.Zero(t, lost, "lost events at the first read")

	addEvents(f, api.EventMissed, "a", 2)
	ids, lost = read(t, r)
	assert.Equal(t, []string{"abc-3", "abc-4"}, ids, "new events")
	assert.Zero(t, lost, "lost events at the second read")
}

func TestFeedGoesOnAfterAnID(t *testing.T) {
	f := New("abc", kept)
	addEvents(f, api.EventMissed, "a", 5)
	for after, want := range map[string]int{"abc-0": 4, "abc-3": 1, "abc-4": 0} {
		r, known := f.Reader(all, after, 0)
		assert.True(t, known, "the ID %s should be known", after)
		ids, lost := read(t, r)
		assert.Len(t, ids, want, "events after %s", after)
		assert.Zero(t, lost, "lost events after %s", after)
	}
	for _, after := range []string{"abc-5", "abd-3", "abc", "abc-", "abc--1", "abc-99999999999999999999", "-3", "x"} {
		if r, known := f.Reader(all, after, 0); known || r.cursor != 5 {
			t.Errorf("%q is known, and goes on at %d", after, r.cursor)
		}
	}
}

func TestFeedTellsWhatIsLost(t *testing.T) {
	f := New("abc", kept)
	addEvents(f, api.EventMissed, "a", 1)
	slow, _ := f.Reader(all, "", 0)
	addEvents(f, api.EventMissed, "a", kept+10)
	ids, lost := read(t, slow)
	require.Len(t, ids, kept, "events")
	assert.Equal(t, 10, lost, "lost events")
	assert.Equal(t, "abc-11", ids[0], "first event")
	assert.Equal(t, fmt.Sprintf("abc-%d", kept+10), ids[len(ids)-1], "last event")
	if again, _ := f.Reader(all, "abc-0", 0); again != nil {
		if ids, lost := read(t, again); len(ids) != kept || lost != 10 {
			t.Errorf("going on from long ago: %d events, %d lost", len(ids), lost)
		}
	}
	if len(f.ring) != kept {
		t.Errorf("the ring holds %d", len(f.ring))
	}
}

func TestFeedFilters(t *testing.T) {
	f := New("abc", kept)
	everything, _ := f.Reader(all, "", 0)
	ofA, _ := f.Reader(func(m *Message) bool { return m.Job == "a" }, "", 0)
	roles, _ := f.Reader(func(m *Message) bool { return m.Kind == api.EventRole }, "", 0)
	addEvents(f, api.EventMissed, "a", 1)
	addEvents(f, api.EventMissed, "b", 1)
	addEvents(f, api.EventRole, "", 1)
	for want, r := range map[string]*Reader{"abc-0 abc-1 abc-2": everything, "abc-0": ofA, "abc-2": roles} {
		if ids, _ := read(t, r); strings.Join(ids, " ") != want {
			t.Errorf("got %q, want %q", ids, want)
		}
	}
}

func TestFeedWakesReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := New("abc", kept)
		results := make(chan string)
		const readers = 50
		ctx, cancel := context.WithCancel(t.Context())
		for range readers {
			r, _ := f.Reader(all, "", 0)
			go func() {
				events, _, err := r.Wait(ctx)
				if err != nil {
					results <- err.Error()
					return
				}
				results <- events[0].ID
			}()
		}
		synctest.Wait()
		addEvents(f, api.EventMissed, "a", 1)
		for range readers {
			if got := <-results; got != "abc-0" {
				t.Errorf("got %s", got)
			}
		}
		r, _ := f.Reader(all, "", 0)
		go func() {
			_, _, err := r.Wait(ctx)
			if !errors.Is(err, context.Canceled) {
				t.Errorf("got %v", err)
			}
			close(results)
		}()
		synctest.Wait()
		cancel()
		<-results
	})
}
