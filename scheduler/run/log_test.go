package run

import (
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func (l *Log) pushTest(texts ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, text := range texts {
		l.push(Line{Stream: StdoutName, Text: text})
	}
	l.signal()
}

func numbered(from, to int) []string {
	var texts []string
	for i := from; i < to; i++ {
		texts = append(texts, fmt.Sprint("line ", i))
	}
	return texts
}

// follow reads a subscription to its end.
func follow(t *testing.T, s *Subscription) (texts []string, lost int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitLimit)
	defer cancel()
	for {
		lines, n, err := s.Next(ctx)
		lost += n
		for _, l := range lines {
			texts = append(texts, l.Text)
		}
		if errors.Is(err, io.EOF) {
			return texts, lost
		}
		if err != nil {
			t.Errorf("after %d lines: %v", len(texts), err)
			return texts, lost
		}
	}
}

func TestLogKeepsTheLastLines(t *testing.T) {
	l := NewLog()
	l.pushTest(numbered(0, 2500)...)
	lines := l.Last(LogLines)
	require.Len(t, lines, LogLines, "kept lines")
	assert.Equal(t, "line 1500", lines[0].Text, "first kept line")
	assert.Equal(t, "line 2499", lines[999].Text, "last kept line")
	assert.Equal(t, lines[LogLines-2:], l.Last(2), "last two lines")
	assert.Empty(t, l.Last(-1), "lines for a negative count")
	assert.Len(t, l.Last(5000), LogLines, "lines for a count above the capacity")

	l.End()
	s := l.Subscribe()
	defer s.Close()
	texts, lost := follow(t, s)
	assert.Equal(t, numbered(1500, 2500), texts, "lines replayed after the end")
	assert.Zero(t, lost, "lost lines")
}

// TestReplayThenLive joins at many moments of a run and expects no gap, no duplicate.
func TestReplayThenLive(t *testing.T) {
	l := NewLog()
	const total = 6000 // within the lag limit of a follower
	var wg sync.WaitGroup
	type outcome struct {
		texts []string
		lost  int
	}
	outcomes := make([]outcome, 20)
	joined := make(chan struct{})
	for i := range outcomes {
		wg.Go(func() {
			s := l.Subscribe()
			defer s.Close()
			joined <- struct{}{}
			outcomes[i].texts, outcomes[i].lost = follow(t, s)
		})
	}
	for i := 0; i < total; i += 10 {
		if i/10 < len(outcomes) {
			<-joined
		}
		l.pushTest(numbered(i, i+10)...)
	}
	l.End()
	wg.Wait()
	for _, o := range outcomes {
		if o.lost != 0 || len(o.texts) == 0 {
			t.Fatalf("%d lines, %d lost", len(o.texts), o.lost)
		}
		var first int
		if _, err := fmt.Sscanf(o.texts[0], "line %d", &first); err != nil {
			t.Fatal(err)
		}
		want := numbered(first, total)
		if strings.Join(o.texts, "\n") != strings.Join(want, "\n") {
			t.Fatalf("from line %d on: %d lines, want %d", first, len(o.texts), len(want))
		}
		if first > 10*len(outcomes) {
			t.Errorf("joined at line %d", first)
		}
	}
}

func TestSlowFollowerSkipsOldestLines(t *testing.T) {
	l := NewLog()
	l.pushTest("first")
	s := l.Subscribe()
	defer s.Close()
	lines, lost, err := s.Next(t.Context())
	require.NoError(t, err)
	require.Len(t, lines, 1, "lines of the first read")
	require.Zero(t, lost, "lines lost before the first read")

	const total = followedLines + 5000
	l.pushTest(numbered(0, total)...) // does not block on the follower
	l.End()
	texts, lost := follow(t, s)
	assert.Equal(t, 5000, lost, "lost lines")
	require.Len(t, texts, followedLines, "received lines")
	assert.Equal(t, "line 5000", texts[0], "first line after the gap")
}

func TestLogShrinksWithoutFollowers(t *testing.T) {
	l := NewLog()
	s := l.Subscribe()
	other := l.Subscribe()
	l.pushTest(numbered(0, 5000)...)
	s.Close()
	s.Close()
	if len(l.queue.all()) != 5000 {
		t.Errorf("%d lines for the other follower", len(l.queue.all()))
	}
	l.End()
	other.Close()
	if len(l.queue.all()) != LogLines || l.Size() > LogLines*(int(reflect.TypeFor[Line]().Size())+16) {
		t.Errorf("%d lines in %d bytes", len(l.queue.all()), l.Size())
	}
	if lines := l.Last(LogLines); lines[0].Text != "line 4000" {
		t.Errorf("first line %v", lines[0])
	}
	if _, _, err := s.Next(t.Context()); !errors.Is(err, ErrSubscriptionClosed) {
		t.Errorf("error after Close: %v", err)
	}
}

func TestNextWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLog()
		s := l.Subscribe()
		errs := make(chan error, 1)
		lines := make(chan []Line, 1)
		next := func(ctx context.Context) {
			got, _, err := s.Next(ctx)
			lines <- got
			errs <- err
		}
		idle := func() {
			t.Helper()
			synctest.Wait()
			if len(errs) > 0 {
				t.Fatal("Next returned without anything to say")
			}
		}
		go next(t.Context())
		idle()
		l.pushTest("a", "b")
		if got, err := <-lines, <-errs; len(got) != 2 || err != nil {
			t.Errorf("lines %v, error %v", got, err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		go next(ctx)
		idle()
		cancel()
		if got, err := <-lines, <-errs; got != nil || !errors.Is(err, context.Canceled) {
			t.Errorf("lines %v, error %v", got, err)
		}
		go next(t.Context())
		idle()
		s.Close()
		if got, err := <-lines, <-errs; got != nil || !errors.Is(err, ErrSubscriptionClosed) {
			t.Errorf("lines %v, error %v", got, err)
		}
		s = l.Subscribe()
		defer s.Close()
		go next(t.Context()) // the replay
		<-lines
		<-errs
		go next(t.Context())
		idle()
		l.End()
		if got, err := <-lines, <-errs; got != nil || !errors.Is(err, io.EOF) {
			t.Errorf("lines %v, error %v", got, err)
		}
	})
}

func TestSubscribeAfterResumes(t *testing.T) {
	l := NewLog()
	l.pushTest(numbered(0, 10)...)
	first := l.Subscribe()
	if _, _, err := first.Next(t.Context()); err != nil {
		t.Fatal(err)
	}
	position := first.Position()
	first.Close()
	if position != 10 {
		t.Fatalf("position %d after ten lines", position)
	}
	l.pushTest(numbered(10, 20)...)
	again, late, beyond := l.SubscribeAfter(position), l.SubscribeAfter(0), l.SubscribeAfter(1<<60)
	defer again.Close()
	defer late.Close()
	defer beyond.Close()
	l.pushTest(numbered(20, 30)...)
	l.End()

	resumed, lost := follow(t, again)
	assert.Equal(t, numbered(10, 30), resumed, "lines after resuming")
	assert.Zero(t, lost, "lost lines after resuming")

	all, lost := follow(t, late)
	assert.Equal(t, numbered(0, 30), all, "lines from the start")
	assert.Zero(t, lost, "lost lines from the start")

	newest, lost := follow(t, beyond)
	assert.Equal(t, numbered(20, 30), newest, "lines from beyond the end")
	assert.Zero(t, lost, "lost lines from beyond the end")

	long := NewLog()
	long.pushTest(numbered(0, 2500)...)
	long.End()
	cut := long.SubscribeAfter(100)
	defer cut.Close()
	if texts, lost := follow(t, cut); len(texts) != LogLines || lost != 1400 {
		t.Errorf("of a longer log: %d lines, %d lost", len(texts), lost)
	}
}
