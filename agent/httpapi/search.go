package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
)

// Limits of a search.
const (
	shortestSearch = 3 // characters
	longestSearch  = 200
	shownFound     = 100
)

// search looks for a text in the output of the newest runs of all jobs, on all nodes.
func (h *runRoutes) search(w response, r *http.Request) error {
	p := paramsOf(r)
	if p.Has("lines") {
		return h.searchLines(w, r)
	}
	text, withCoverage := p.Get("text"), p.bool("coverage", false)
	if p.err != nil {
		return p.err
	}
	if n := utf8.RuneCountInString(text); n < shortestSearch || n > longestSearch {
		return badRequest("text must have 3 to 200 characters")
	}
	found, omissions := h.peers.Search(r.Context(), text, tokenOf(r).jobs)
	slices.SortStableFunc(found, func(a, b peer.Found) int { return cmp.Compare(b.Line.At, a.Line.At) })
	answer := apiFound(found[:min(len(found), shownFound)])
	if withCoverage {
		return w.json(api.SearchResult{Found: answer, Omissions: omissions})
	}
	return w.json(answer)
}

// searchLines serves the newest lines of some jobs in a period, from all nodes.
func (h *runRoutes) searchLines(w response, r *http.Request) error {
	p, now := paramsOf(r), time.Now().UTC()
	selection := p.selection("job")
	q := peer.LineQuery{
		Text: p.Get("grep"), Patterns: selection.Patterns, Labels: selection.Labels, Among: tokenOf(r).jobs,
		Status: p.list("status", "success", "failure", "cancelled", "lost", "not-yet", "skipped"),
		From:   p.past("from", time.Time{}, now), Limit: p.count("lines", shownFound, peer.MaxLines),
	}
	q.To = p.past("to", q.From, now)
	p.require(q.To.IsZero() || !q.To.Before(q.From), "from must not be after to")
	p.require(utf8.ValidString(q.Text) && utf8.RuneCountInString(q.Text) <= longestSearch, "grep must be a text of at most 200 characters")
	p.require(!p.Has("text"), "the parameter lines takes its text from the parameter grep")
	if p.err != nil {
		return p.err
	}
	found := h.peers.SearchLines(r.Context(), q, p.Get("node"))
	return w.json(api.SearchResult{Found: apiFound(found.Lines), More: found.HasMore, Omissions: found.Omissions})
}

// apiFound converts the lines that a search has found. The result is never nil, so that JSON shows an empty list.
func apiFound(found []peer.Found) []api.FoundLine {
	lines := make([]api.FoundLine, len(found))
	for i, f := range found {
		lines[i] = api.FoundLine{Job: f.Job, RunID: f.Run, Node: f.Node, LogLine: apiLine(f.Line)}
	}
	return lines
}
