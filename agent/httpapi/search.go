package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Found is a line of output that matches a search.
type Found struct {
	Job  string       `json:"job"`
	Run  string       `json:"run"`
	Node string       `json:"node"`
	Line history.Line `json:"line"`
}

// Limits of a search.
const (
	shortestSearch = 3 // characters
	longestSearch  = 200
	shownFound     = 100
)

// search looks for a text in the output of the newest runs of all jobs, on all nodes.
func (h *runRoutes) search(w response, r *http.Request) error {
	text := r.URL.Query().Get("text")
	if n := utf8.RuneCountInString(text); n < shortestSearch || n > longestSearch {
		return badRequest("text must have 3 to 200 characters")
	}
	// Older nodes search all jobs.
	found := visible(r, h.records.Search(r.Context(), text, tokenOf(r).jobs), func(f Found) string { return f.Job })
	slices.SortStableFunc(found, func(a, b Found) int { return cmp.Compare(b.Line.At, a.Line.At) })
	answer := make([]api.FoundLine, min(len(found), shownFound))
	for i := range answer {
		f := &found[i]
		answer[i] = api.FoundLine{Job: f.Job, RunID: f.Run, Node: f.Node, LogLine: apiLine(f.Line)}
	}
	return w.json(answer)
}

// The limits of a search on one node.
const (
	searchedRuns = 10 // newest runs of each job
	searchTime   = 2 * time.Second
	maxFound     = 50
	maxFoundText = 300 // bytes of a line
)

// SearchOutput finds text, ignoring case, in the stored output of this node's runs. node is its name.
func SearchOutput(records History, jobs []*scheduler.Job, node, text string) (found []Found) {
	text = strings.ToLower(text)
	end := time.Now().Add(searchTime)
	for _, job := range jobs {
		for _, run := range slices.Backward(records.RecentRuns(job.Name, searchedRuns)) {
			if len(found) >= maxFound || time.Now().After(end) {
				return found
			}
			lines, err := records.Output(job.Name, run.ID)
			if err != nil {
				continue
			}
			at := slices.IndexFunc(lines, func(line history.Line) bool { return strings.Contains(strings.ToLower(line.Text), text) })
			if at < 0 {
				continue
			}
			line := lines[at]
			if len(line.Text) > maxFoundText {
				line.Text = strings.ToValidUTF8(line.Text[:maxFoundText], "") + " …"
			}
			found = append(found, Found{Job: job.Name, Run: run.ID, Node: node, Line: line})
		}
	}
	return found
}
