package httpapi

import (
	"cmp"
	"net/http"
	"slices"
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
	text, withCoverage := p.Get("text"), p.bool("coverage", false)
	if p.err != nil {
		return p.err
	}
	if n := utf8.RuneCountInString(text); n < shortestSearch || n > longestSearch {
		return badRequest("text must have 3 to 200 characters")
	}
	found, omissions := h.peers.Search(r.Context(), text, tokenOf(r).jobs)
	slices.SortStableFunc(found, func(a, b peer.Found) int { return cmp.Compare(b.Line.At, a.Line.At) })
	answer := make([]api.FoundLine, min(len(found), shownFound))
	for i := range answer {
		f := &found[i]
		answer[i] = api.FoundLine{Job: f.Job, RunID: f.Run, Node: f.Node, LogLine: apiLine(f.Line)}
	}
	if withCoverage {
		return w.json(api.SearchResult{Found: answer, Omissions: omissions})
	}
	return w.json(answer)
}
