package logging

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/feed"
	"github.com/yacron2/yacron2/api"
)

// lines returns what is kept.
func lines(t *testing.T, m *recent) (list []api.AgentLine) {
	t.Helper()
	r, _ := m.lines.Reader(func(*feed.Message) bool { return true }, "", LinesKept)
	messages, _, err := r.Wait(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range messages {
		data, err := m.JSON()
		if err != nil {
			t.Fatal(err)
		}
		// Each byte may take six as an escape.
		if limit := 6*lineLimit + 1000; len(data) > limit {
			t.Errorf("%d bytes", len(data))
		}
		var line api.AgentLine
		if err := json.Unmarshal(data, &line); err != nil {
			t.Fatal(err)
		}
		list = append(list, line)
	}
	return list
}

func TestLowerLevelsExpire(t *testing.T) {
	m, now := newRecent("e"), time.Now()
	m.readers[1]++ // trace
	if m.level() != 1 {
		t.Errorf("recorded from %s on", m.level())
	}
	m.readers[1]--
	m.until[1] = now.Add(linger)
	if m.expire(now.Add(linger-1)) || m.level() != 1 {
		t.Error("expired too early")
	}
	if !m.expire(now.Add(linger)) || m.level() != m.own {
		t.Errorf("still recorded from %s on", m.level())
	}
	m.record(now, "part", m.own-1, "no", nil)
	m.record(now, "part", m.own, "yes", []any{"a"})
	if got := lines(t, m); len(got) != 1 || got[0].Fields["EXTRA_VALUE_AT_END"] != "a" {
		t.Errorf("recorded: %+v", got)
	}
}

// FuzzLine: every line is bounded and valid JSON.
func FuzzLine(f *testing.F) {
	f.Add("started", "node", "a", 3)
	f.Add("\xff", strings.Repeat("ü", lineLimit), "\x00", 5000)
	f.Fuzz(func(t *testing.T, msg, key, value string, n int) {
		m := newRecent("e")
		m.record(time.Now(), "part", m.own, msg, []any{key, value, key, errors.New(value), value, n})
		if got := lines(t, m); len(got) != 1 {
			t.Errorf("%d lines", len(got))
		}
	})
}
