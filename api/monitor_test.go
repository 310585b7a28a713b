package api

import (
	"errors"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestClientMonitor(t *testing.T) {
	var asked, after string
	c := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked, after = r.URL.RequestURI(), r.Header.Get("Last-Event-ID")
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "id: x-1\nevent: line\ndata: {\"level\": \"info\", \"message\": \"m\", \"fields\": {\"a\": \"b\"}}\n\n"+
			": ping\n\nevent: lost\ndata: {\"level\": \"warn\", \"lost\": 3}\n\n")
	}), "")
	var got []AgentLine
	enough := errors.New("enough")
	take := func(line AgentLine) error {
		if got = append(got, line); len(got) == 2 {
			return enough
		}
		return nil
	}
	err := c.Monitor(t.Context(), MonitorFilter{Level: "debug", Last: 5}, take)
	assert.ErrorIs(t, err, enough, "Monitor should return the callback's error")
	assert.Equal(t, "/monitor?last=5&level=debug", asked, "URL")
	assert.Empty(t, after, "Last-Event-ID")
	require.Len(t, got, 2, "lines")
	line, gap := got[0], got[1]
	assert.Equal(t, "x-1", line.ID, "ID of the line")
	assert.Equal(t, "m", line.Message, "message")
	assert.Equal(t, "b", line.Fields["a"], "field a")
	assert.Nil(t, line.Lost, "an ordinary line should not mark a gap")
	assert.Equal(t, "x-1", gap.ID, "ID of the gap")
	assert.Equal(t, 3, *gap.Lost, "lost lines")

	err = c.Monitor(t.Context(), MonitorFilter{Last: 5, After: "x-0"}, func(AgentLine) error { return enough })
	assert.ErrorIs(t, err, enough, "Monitor should return the callback's error")
	assert.Equal(t, "/monitor", asked, "URL of a resumed stream")
	assert.Equal(t, "x-0", after, "Last-Event-ID of a resumed stream")
}

// A client that resumes with the ID of the last line must not lose its position if that line only reports a gap.
func TestGapKeepsTheResumedID(t *testing.T) {
	c := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "event: lost\ndata: {\"lost\": 0}\n\n")
	}), "")
	var id string
	err := c.Monitor(t.Context(), MonitorFilter{After: "x-7"}, func(line AgentLine) error {
		id = line.ID
		return nil
	})
	if id != "x-7" {
		t.Errorf("ID %q, %v", id, err)
	}
}
