package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/feed"
	"github.com/yacron2/yacron2/agent/logging"
	"github.com/yacron2/yacron2/api"
)

// AgentLog is the log of the agent itself.
type AgentLog interface {
	// Follow returns a reader of the lines at level and above; see feed.Feed.Reader for after, last and
	// known. Call release when done.
	Follow(level hclog.Level, after string, last int) (r *feed.Reader, known bool, release func())
}

// monitor streams the agent's own log: the lines of a level and above. The parameter last adds
// past lines, and the header Last-Event-ID resumes after a line. The log has addresses and file
// names, so it needs a token that may operate.
func (h *handler) monitor(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	level := hclog.Info
	if query.Has("level") {
		var err error
		if level, err = logging.ParseLevel(query.Get("level")); err != nil || !slices.Contains(api.LogLevels(), level.String()) {
			h.refuse(w, r, http.StatusBadRequest, "there is no level "+quoteName(query.Get("level"))+": the levels are "+strings.Join(api.LogLevels(), ", "))
			return
		}
	}
	last, ok := h.lastOf(w, r, logging.LinesKept)
	if !ok {
		return
	}
	s := h.stream(w, r)
	if s == nil {
		return
	}
	defer s.close()
	reader, known, release := h.Log.Follow(level, r.Header.Get("Last-Event-ID"), last)
	defer release()
	// Do not log why the stream ended: the line would appear in other clients' streams.
	_ = s.follow(reader, known, linesMissing)
}

// linesMissing replaces lost lines; lost is 0 if their number is unknown.
func linesMissing(lost int) feed.Message {
	line := api.AgentLine{At: api.At(time.Now()), Level: hclog.Warn.String(), Component: "monitor", Message: "lines may be missing here", Lost: &lost}
	if lost > 0 {
		line.Message = fmt.Sprintf("%d lines are missing here: whoever reads them is too slow, or was away for too long", lost)
	}
	return feed.Message{Kind: api.EventLost, JSON: feed.JSON(line)}
}
