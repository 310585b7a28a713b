package api

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"testing"
)

func TestClientEvents(t *testing.T) {
	var asked, after string
	c := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked, after = r.URL.RequestURI(), r.Header.Get("Last-Event-ID")
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "id: x-1\nevent: role\ndata: {\"kind\": \"role\", \"role\": {\"leader\": \"b\"}}\n\n"+
			": ping\n\nevent: lost\ndata: {\"kind\": \"lost\", \"lost\": 3}\n\n")
	}), "")
	var got []Event
	enough := errors.New("enough")
	err := c.Events(t.Context(), EventFilter{Job: "a b", Kinds: []string{EventRole, EventLost}, After: "x-0"}, func(e Event) error {
		if got = append(got, e); len(got) == 2 {
			return enough
		}
		return nil
	})
	wantError(t, "stream that the callback ends", err, enough)
	wantEqual(t, "URL", asked, "/events?job=a+b&kind=role%2Clost")
	wantEqual(t, "Last-Event-ID", after, "x-0")
	if len(got) != 2 {
		t.Fatalf("got %d events, want 2", len(got))
	}
	wantEqual(t, "ID of the first event", got[0].ID, "x-1")
	wantEqual(t, "leader", got[0].Role.Leader, "b")
	wantEqual(t, "ID of the second event", got[1].ID, "x-1")
	wantEqual(t, "lost events", *got[1].Lost, 3)

	// An agent that goes away is an error.
	err = c.Events(t.Context(), EventFilter{}, func(Event) error { return nil })
	var gone *UnreachableError
	wantError(t, "end of the stream", err, io.ErrUnexpectedEOF)
	if !errors.As(err, &gone) {
		t.Fatalf("got error %v, want an UnreachableError", err)
	}
	if !gone.Began {
		t.Error("the error should say that the stream had begun")
	}
	wantEqual(t, "URL without a filter", asked, "/events")
	wantEqual(t, "Last-Event-ID without a filter", after, "")
}

func TestEventKindsAreWhole(t *testing.T) {
	for _, e := range sampleEvents() {
		if !slices.Contains(EventKinds(), e.Kind) {
			t.Errorf("%s is not listed", e.Kind)
		}
	}
}

func TestClientReady(t *testing.T) {
	code, text := http.StatusServiceUnavailable, `{"ok": false, "reason": "the agent is stopping"}`
	c := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(code)
		_, _ = io.WriteString(w, text)
	}), "")
	if h, err := c.Ready(t.Context()); err != nil || h != (Health{Reason: "the agent is stopping"}) {
		t.Errorf("got %+v, %v", h, err)
	}
	code = http.StatusNotFound
	if _, err := c.Ready(t.Context()); StatusOf(err) != code {
		t.Errorf("got %v", err)
	}
	code, text = http.StatusOK, "ok"
	if _, err := c.Ready(t.Context()); !errors.Is(err, ErrNotAgent) {
		t.Errorf("got %v", err)
	}
}
