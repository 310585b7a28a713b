// Package feed keeps the newest messages of an event stream for any number of readers. A [Feed] is a ring
// buffer of [Message] values, and each [Reader] tracks its own position in the buffer. The HTTP API uses feeds
// to stream events and the agent's log.
package feed

import (
	"context"
	"strconv"
	"strings"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/api"
)

// Feed is a ring buffer of messages. Each reader has its own cursor, so a slow reader blocks no
// others. It loses the oldest messages and receives their count.
type Feed struct {
	epoch string // ID prefix, unique to this process
	size  uint64

	mu   sync.Mutex
	ring []Message     // message n is at n % size
	next uint64        // number of the next message; from 0
	wake chan struct{} // closed when a message is added; nil while nobody waits
}

// Message is an event, or a line of the agent's log.
type Message struct {
	ID        string // set for readers
	Kind, Job string // of an event
	Remote    bool   // an event of another node
	Level     hclog.Level
	JSON      func() ([]byte, error) // in one line
}

// JSON returns a function that encodes a value when it is first called: most messages have
// no reader. The value must not be changed any more.
func JSON(value any) func() ([]byte, error) {
	return sync.OnceValues(func() ([]byte, error) { return api.Marshal(value) })
}

// New returns a feed that keeps size messages.
func New(epoch string, size uint64) *Feed { return &Feed{epoch: epoch, size: size} }

// Add appends a message.
func (f *Feed) Add(m Message) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if uint64(len(f.ring)) < f.size {
		f.ring = append(f.ring, m)
	} else {
		f.ring[f.next%f.size] = m
	}
	f.next++
	if f.wake != nil {
		close(f.wake)
		f.wake = nil
	}
}

// Reader is a position in a feed.
type Reader struct {
	feed   *Feed
	wants  func(*Message) bool
	cursor uint64 // number of the next message to look at
}

// Reader returns a reader of the messages that wants accepts. It starts after the message with the ID
// after or, if that is "", with up to last buffered messages. known is false if the ID is not from
// this feed, so messages may have been missed.
func (f *Feed) Reader(wants func(*Message) bool, after string, last int) (r *Reader, known bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r = &Reader{feed: f, wants: wants, cursor: f.next}
	if after == "" {
		for oldest := f.oldest(); last > 0 && r.cursor > oldest; r.cursor-- {
			if wants(f.at(r.cursor - 1)) {
				last--
			}
		}
		return r, true
	}
	epoch, number, _ := strings.Cut(after, "-")
	n, err := strconv.ParseUint(number, 10, 64)
	if err != nil || epoch != f.epoch || n >= f.next {
		return r, false
	}
	r.cursor = n + 1
	return r, true
}

// oldest returns the number of the oldest message that is kept. mu is held.
func (f *Feed) oldest() uint64 { return f.next - uint64(len(f.ring)) }

func (f *Feed) at(n uint64) *Message { return &f.ring[n%f.size] }

// Batch is how many messages Wait returns at most.
const Batch = 256

// Wait returns the next messages, and how many of any kind were lost before them. If there
// are none it waits until a message is added, which may be one that the reader does not want.
func (r *Reader) Wait(ctx context.Context) (list []Message, lost int, err error) {
	list, lost, wake := r.take()
	if len(list) > 0 || lost > 0 {
		return list, lost, nil
	}
	select {
	case <-wake:
	case <-ctx.Done():
		return nil, 0, ctx.Err()
	}
	list, lost, _ = r.take()
	return list, lost, nil
}

func (r *Reader) take() (list []Message, lost int, wake <-chan struct{}) {
	f := r.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	if oldest := f.oldest(); r.cursor < oldest {
		lost = int(oldest - r.cursor) //nolint:gosec // at most as many as were added
		r.cursor = oldest
	}
	for ; r.cursor < f.next && len(list) < Batch; r.cursor++ {
		if m := f.at(r.cursor); r.wants(m) {
			list = append(list, *m)
			list[len(list)-1].ID = f.epoch + "-" + strconv.FormatUint(r.cursor, 10)
		}
	}
	if r.cursor == f.next && f.wake == nil {
		f.wake = make(chan struct{})
	}
	return list, lost, f.wake
}
