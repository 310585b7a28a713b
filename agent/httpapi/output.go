package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// output serves the last output lines of a run on any node.
func (h *handler) output(w http.ResponseWriter, r *http.Request, job scheduler.JobStatus) error {
	name, id := job.Job.Name, r.PathValue("id")
	run, ok := h.findRun(name, id)
	if !ok {
		return bareError(http.StatusNotFound, "no run "+quoteName(id)+" of this job is known")
	}
	lines, err := h.Records.Output(r.Context(), run)
	if err != nil {
		return unavailable(err.Error())
	}
	if wantsJSON(r) {
		answer := api.RunOutput{RunID: id, Node: run.Node}
		for _, line := range lines {
			answer.Lines = append(answer.Lines, apiLine(line))
		}
		return h.json(w, answer)
	}
	var text strings.Builder
	for _, line := range lines {
		text.WriteString(line.Text + "\n")
	}
	return h.text(w, text.String())
}

// Limits of a search.
const (
	shortestSearch = 3 // characters
	longestSearch  = 200
	shownFound     = 100
)

// search looks for a text in the output of the newest runs of all jobs, on all nodes.
func (h *handler) search(w http.ResponseWriter, r *http.Request) error {
	text := r.URL.Query().Get("text")
	if n := utf8.RuneCountInString(text); n < shortestSearch || n > longestSearch {
		return badRequest("text must have 3 to 200 characters")
	}
	found := h.Records.Search(r.Context(), text)
	slices.SortStableFunc(found, func(a, b Found) int { return cmp.Compare(b.Line.At, a.Line.At) })
	answer := make([]api.FoundLine, min(len(found), shownFound))
	for i := range answer {
		f := &found[i]
		answer[i] = api.FoundLine{Job: f.Job, RunID: f.Run, Node: f.Node, LogLine: apiLine(f.Line)}
	}
	return h.json(w, answer)
}
