package peer

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/clip"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// The limits of a search on one node.
const (
	searchedRuns = 10 // newest runs of each job
	searchTime   = 2 * time.Second
	maxFound     = 50
	maxFoundText = 300 // bytes of a line
)

// Found is a line of output that matches a search.
type Found struct {
	Job  string       `json:"job"`
	Run  string       `json:"run"`
	Node string       `json:"node"`
	Line history.Line `json:"line"`
}

// Search returns the runs of all reachable nodes whose output has a text, with the first such line.
func (c *Client) Search(ctx context.Context, text string, among JobPatterns) (found []Found) {
	var own sync.WaitGroup
	own.Go(func() { found = c.search(text, among) })
	_, replies := c.askAll(ctx, request{Search: text, Among: among})
	own.Wait()
	for _, out := range replies {
		found = append(found, out.Found...)
	}
	return found
}

// search finds text, ignoring case, in the stored output of this node's runs.
func (n Node) search(text string, among JobPatterns) (found []Found) {
	text = strings.ToLower(text)
	end := time.Now().Add(searchTime)
	for _, job := range n.Config().Jobs {
		if !among.Match(job.Name) {
			continue
		}
		for _, run := range slices.Backward(n.runsToSearch(job, among)) {
			if len(found) >= maxFound || time.Now().After(end) {
				return found
			}
			lines, err := n.History.Output(run.Job, run.ID)
			if err != nil {
				continue
			}
			at := slices.IndexFunc(lines, func(line history.Line) bool { return strings.Contains(strings.ToLower(line.Text), text) })
			if at < 0 {
				continue
			}
			line := lines[at]
			line.Text = clip.Text(line.Text, maxFoundText, " …")
			found = append(found, Found{Job: job.Name, Run: run.ID, Node: n.Name(), Line: line})
		}
	}
	return found
}

// runsToSearch returns the newest runs of a job on this node, oldest first. They may have its former name.
func (n Node) runsToSearch(job *jobspec.Job, among JobPatterns) []history.Run {
	runs := n.History.RecentRuns(job.Name, searchedRuns)
	if len(runs) == searchedRuns || job.RenamedFrom == "" || !among.Match(job.RenamedFrom) {
		return runs
	}
	return append(n.History.RecentRuns(job.RenamedFrom, searchedRuns-len(runs)), runs...)
}
