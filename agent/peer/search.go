package peer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/clip"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/output"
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

// unsearched counts the runs that a node has not searched completely.
type unsearched struct {
	Late      int `json:"late,omitempty"`       // the time was up
	Surplus   int `json:"surplus,omitempty"`    // the search had already found maxFound runs
	NotStored int `json:"not_stored,omitempty"` // some or all of their output is not stored

	// These are only for a LineQuery.
	StoppedAt time.Time `json:"stopped_at,omitzero"` // the start of the run in which the time was up
	Dropped   int       `json:"dropped,omitempty"`   // matching lines that did not fit into the reply
}

// sentences describes what a node has omitted.
func (u unsearched) sentences(node string) (list []string) {
	add := func(runs int, reason string) {
		if runs > 0 {
			list = append(list, fmt.Sprintf("%d of the runs on %s could not be searched completely, because %s.", runs, node, reason))
		}
	}
	add(u.Late, "the time was up")
	add(u.Surplus, "there are too many matches")
	add(u.NotStored, "not all output is stored")
	if !u.StoppedAt.IsZero() {
		list = append(list, fmt.Sprintf("The time was up on %s before it had searched the runs that started until %s.", node, u.StoppedAt.UTC().Format(time.RFC3339)))
	}
	if u.Dropped > 0 {
		list = append(list, fmt.Sprintf("%s has left out its %d oldest lines, because the lines are too long for one reply.", node, u.Dropped))
	}
	return list
}

// Search returns the runs of all reachable nodes whose output has a text, with the first such line. It also says in
// sentences what it has omitted.
func (c *Client) Search(ctx context.Context, text string, among JobPatterns) (found []Found, omissions []string) {
	nodes, omissions := c.searchableNodes()
	replies, errs := make([]reply, len(nodes)), make([]error, len(nodes))
	lists.Parallel(nodes, func(i int, node string) {
		if i == 0 {
			replies[i] = c.search(text, among, time.Now().Add(searchTime))
		} else {
			replies[i], errs[i] = c.ask(ctx, node, request{Search: text, Among: among})
		}
	})
	for i, out := range replies {
		found = append(found, out.Found...)
		if errs[i] != nil || out.Unsearched == nil {
			omissions = append(omissions, omissionOfSilent(nodes[i]))
		} else {
			omissions = append(omissions, out.Unsearched.sentences(nodes[i])...)
		}
	}
	return found, omissions
}

// searchableNodes returns this node and then the reachable ones. It also says in sentences which nodes are missing.
func (c *Client) searchableNodes() (nodes, omissions []string) {
	nodes = []string{c.Name()}
	if view := c.Cluster.View(); view != nil && (view.Lease() != nil || view.Confined()) {
		omissions = append(omissions, "The other nodes were not searched, because this node cannot ask them.")
	} else if view != nil {
		for _, p := range view.Peers() {
			switch {
			case slices.Contains(nodes, p.NodeName):
			case p.Status.Fresh():
				nodes = append(nodes, p.NodeName)
			case p.Status != election.StatusSelf:
				omissions = append(omissions, omissionOfSilent(cmp.Or(p.NodeName, p.Host)))
			}
		}
	}
	return nodes, omissions
}

var errBusySearching = errors.New("it is busy with other searches")

// awaitTurnToSearch waits until no other search is running on this node, so that searches take one processor at most. It
// returns false if ctx ends first. Otherwise the caller must call done.
func (n Node) awaitTurnToSearch(ctx context.Context) (done func(), ok bool) {
	select {
	case n.Searching <- struct{}{}:
		return func() { <-n.Searching }, true
	case <-ctx.Done():
		return nil, false
	}
}

func omissionOfSilent(node string) string {
	return node + " was not searched, because it has not answered."
}

// search finds text, ignoring case, in the stored output of this node's runs. The newest runs come first, because the
// search stops at the deadline.
func (n Node) search(text string, among JobPatterns, deadline time.Time) reply {
	type candidate struct {
		job string // the present name
		run history.Run
	}
	var all []candidate
	for _, job := range n.Config().Jobs {
		if among.Match(job.Name) {
			all = append(all, lists.Map(n.History.RecentRuns(job.Name, searchedRuns), func(r history.Run) candidate { return candidate{job.Name, r} })...)
		}
	}
	slices.SortFunc(all, func(a, b candidate) int { return b.run.FinishedAt.Compare(a.run.FinishedAt) })

	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	done, ok := n.awaitTurnToSearch(ctx)
	if !ok {
		return reply{Unsearched: &unsearched{Late: len(all)}}
	}
	defer done()

	out := reply{Unsearched: new(unsearched)}
	for i := range all {
		if len(out.Found) == maxFound {
			out.Unsearched.Surplus = len(all) - i
			break
		}
		s := runSearch{text: strings.ToLower(text)}
		if !n.searchRun(&s, &all[i].run, deadline) {
			out.Unsearched.Late = len(all) - i
			break
		}
		if printed, _ := all[i].run.Printed(); s.match != nil {
			out.Found = append(out.Found, Found{Job: all[i].job, Run: all[i].run.ID, Node: n.Name(), Line: *s.match})
		} else if s.lines < printed {
			out.Unsearched.NotStored++
		}
	}
	return out
}

// searchRun reads the output of a run up to the first match. It returns false if the deadline has passed before that.
func (n Node) searchRun(s *runSearch, run *history.Run, deadline time.Time) bool {
	for q := (OutputQuery{Job: run.Job, Run: run.ID}); ; {
		if time.Now().After(deadline) {
			return false
		}
		page, err := n.outputPage(q)
		if err != nil || len(page.Pieces) == 0 {
			break
		}
		if slices.ContainsFunc(page.Pieces, s.finds) {
			return true
		}
		q.Cursor = page.Next
	}
	if printed, known := run.Printed(); !known || s.lines < printed { // The history keeps its own copy of the last lines.
		last, _ := n.History.Output(run.Job, run.ID)
		stored := s.lines
		s.lines, s.end = 0, ""
		_ = slices.ContainsFunc(last, func(line history.Line) bool { return s.finds(output.Piece{Line: line}) })
		s.lines = max(s.lines, stored)
	}
	return true
}

// runSearch looks for a text in the consecutive pieces of one run's output.
type runSearch struct {
	text  string // in lower case
	end   string // the end of the previous piece if its line continues, so that a match can span two pieces
	lines uint64 // how many lines were read
	match *history.Line
}

// finds reads the next piece, and reports whether it has the text.
func (s *runSearch) finds(piece output.Piece) bool {
	line := piece.Line
	line.Text = s.end + line.Text
	if strings.Contains(strings.ToLower(line.Text), s.text) {
		line.Text = clip.Text(strings.ToValidUTF8(line.Text, ""), maxFoundText, " …")
		s.match = &line
		return true
	}
	s.end = ""
	if piece.Partial {
		s.end = line.Text[max(0, len(line.Text)-utf8.UTFMax*len(s.text)):]
	} else {
		s.lines++
	}
	return false
}
