package logging

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/feed"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/clip"
)

// Limits of the line buffer.
const (
	// LinesKept is how many of the newest lines a reader can get.
	LinesKept = 1024

	lineLimit = 8 << 10 // bytes of the texts of one line

	// linger is how long a level is still recorded after its last reader has gone: a reader
	// that reconnects within that time misses nothing.
	linger = 30 * time.Second
)

// recent keeps the newest lines: those of the log's own level and above, and lower levels
// while a reader wants them. The mutex of the log guards it.
type recent struct {
	lines   *feed.Feed
	own     hclog.Level // of the log itself
	readers map[hclog.Level]int
	until   map[hclog.Level]time.Time // until when a level is recorded without a reader
}

func newRecent(epoch string) *recent {
	return &recent{lines: feed.New(epoch, LinesKept), own: hclog.Info, readers: make(map[hclog.Level]int), until: make(map[hclog.Level]time.Time)}
}

// level returns the lowest level that is recorded.
func (m *recent) level() hclog.Level {
	lowest := m.own
	for level, n := range m.readers {
		if n > 0 {
			lowest = min(lowest, level)
		}
	}
	for level := range m.until {
		lowest = min(lowest, level)
	}
	return lowest
}

// expire stops recording levels whose time without a reader is over, and reports whether
// there was one.
func (m *recent) expire(now time.Time) bool {
	before := len(m.until)
	maps.DeleteFunc(m.until, func(_ hclog.Level, until time.Time) bool { return !now.Before(until) })
	return len(m.until) < before
}

// record keeps one line. Its values are formatted at once, because they may change.
func (m *recent) record(now time.Time, name string, level hclog.Level, msg string, args []any) {
	if level < m.level() {
		return
	}
	room := lineLimit
	msg = cut(msg, &room)
	fields := make([]string, 0, len(args)+1) // a map is made only for a reader
	for ; len(args) > 0 && room > 0; args = args[min(2, len(args)):] {
		key, value := hclog.MissingKey, args[0]
		if len(args) > 1 {
			key, value = textOf(args[0]), args[1]
		}
		fields = append(fields, cut(key, &room), cut(textOf(value), &room))
	}
	m.lines.Add(feed.Message{Kind: api.EventLine, Level: level, JSON: func() ([]byte, error) {
		line := api.AgentLine{At: api.At(now), Level: level.String(), Component: name, Message: msg, Fields: map[string]string{}}
		for pair := range slices.Chunk(fields, 2) {
			line.Fields[pair[0]] = pair[1]
		}
		return api.Marshal(line)
	}})
}

func textOf(value any) string {
	if text, ok := value.(string); ok {
		return text
	}
	return fmt.Sprint(value)
}

// cut shortens text to the bytes left in room, and takes them from it.
func cut(text string, room *int) string {
	short := clip.Text(text, *room, "…")
	*room = max(0, *room-len(text))
	return short
}

// Follow returns a reader of the log lines at the given level and above. The reader starts after the line whose ID is
// in the after argument. If after is "", it starts with the most recent buffered lines, and last limits their number.
// known is false if lines may have been missed. The caller must call release when done.
func (l *Log) Follow(level hclog.Level, after string, last int) (r *feed.Reader, known bool, release func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.recent.expire(time.Now())
	recorded := l.recent.level() <= level
	l.recent.readers[level]++
	l.setRootLevel()
	r, known = l.recent.lines.Reader(func(m *feed.Message) bool { return m.Level >= level }, after, last)
	return r, known && (recorded || after == ""), func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.recent.readers[level]--
		l.recent.until[level] = time.Now().Add(linger)
		l.setRootLevel()
	}
}

// setRootLevel disables the levels that neither the target nor a reader needs. mu is held.
func (l *Log) setRootLevel() { l.Root.SetLevel(l.recent.level()) }
