package api

import (
	"errors"
	"io"
	"net/http"
	"testing"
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
	wantError(t, "stream that the callback ends", err, enough)
	wantEqual(t, "URL", asked, "/monitor?last=5&level=debug")
	wantEqual(t, "Last-Event-ID", after, "")
	if len(got) != 2 {
		t.Fatalf("got %d lines, want 2", len(got))
	}
	line, gap := got[0], got[1]
	wantEqual(t, "ID of the line", line.ID, "x-1")
	wantEqual(t, "message", line.Message, "m")
	wantEqual(t, "field a", line.Fields["a"], "b")
	if line.Lost != nil {
		t.Error("an ordinary line should not mark a gap")
	}
	wantEqual(t, "ID of the gap", gap.ID, "x-1")
	wantEqual(t, "lost lines", *gap.Lost, 3)

	err = c.Monitor(t.Context(), MonitorFilter{Last: 5, After: "x-0"}, func(AgentLine) error { return enough })
	wantError(t, "stream that the callback ends", err, enough)
	wantEqual(t, "URL of a resumed stream", asked, "/monitor")
	wantEqual(t, "Last-Event-ID of a resumed stream", after, "x-0")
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
