package httpapi

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/yacron2/yacron2/agent/feed"
)

// A pause between the batches of a backlog would limit the rate, and even a fast client would lose events.
func TestBacklogIsSentWithoutPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := feed.New("e", eventsKept)
		reader, _ := f.Reader(func(*feed.Message) bool { return true }, "", 0)
		for i := range eventsKept {
			f.Add(feed.Message{Kind: "test", JSON: feed.JSON(i)})
		}
		ctx, cancel := context.WithTimeout(t.Context(), eventPause/2)
		defer cancel()
		w := httptest.NewRecorder()
		err := (&eventStream{ctx: ctx, w: w}).followFeed(reader, true, linesMissing)
		if n := strings.Count(w.Body.String(), "event: test"); n != eventsKept {
			t.Errorf("%d of %d events were sent: %v", n, eventsKept, err)
		}
	})
}
