package peer

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/output"
	jobrun "github.com/yacron2/yacron2/scheduler/run"
)

// The limits of a search for lines on one node.
const (
	MaxLines       = 1000
	lineSearchTime = 8 * time.Second // The connection between nodes allows ten seconds of silence.
	maxFoundBytes  = 700 << 10       // of JSON, so that the lines fit into one message
)

// LineQuery asks for the newest lines of output that contain a text, ignoring case. Fields with their zero value do not
// restrict the search.
type LineQuery struct {
	Text     string            `json:"text,omitempty"`
	Patterns []string          `json:"patterns,omitempty"` // see jobset.Selection
	Labels   map[string]string `json:"labels,omitempty"`
	Among    JobPatterns       `json:"among,omitempty"`  // the jobs of the token
	Status   []string          `json:"status,omitempty"` // of the runs
	From     time.Time         `json:"from,omitzero"`    // when the line was printed
	To       time.Time         `json:"to,omitzero"`      // exclusive
	Limit    int               `json:"limit"`            // from 1 to MaxLines
}

// FoundLines is the result of a LineQuery.
type FoundLines struct {
	Lines     []Found  // newest first
	HasMore   bool     // older lines match too
	Omissions []string // sentences that say what was not searched
}

// SearchLines searches the output on all reachable nodes, or on one node if only is not "".
func (c *Client) SearchLines(ctx context.Context, q LineQuery, only string) (result FoundLines) {
	nodes := []string{only}
	if only == "" {
		nodes, result.Omissions = c.searchableNodes()
	}
	replies, errs := make([]reply, len(nodes)), make([]error, len(nodes))
	lists.Parallel(nodes, func(i int, node string) {
		if node == c.Name() {
			replies[i], errs[i] = c.searchLines(ctx, q)
		} else {
			replies[i], errs[i] = c.ask(ctx, node, request{Lines: &q})
		}
	})
	for i, out := range replies {
		switch {
		case errs[i] != nil:
			result.Omissions = append(result.Omissions, fmt.Sprintf("%s was not searched: %v.", nodes[i], errs[i]))
		case out.Unsearched == nil:
			result.Omissions = append(result.Omissions, nodes[i]+" was not searched, because its version is older than 0.13.")
		default:
			result.Omissions = append(result.Omissions, out.Unsearched.sentences(nodes[i])...)
		}
		result.Lines = append(result.Lines, out.Found...)
	}
	sortNewestFirst(result.Lines)
	if len(result.Lines) > q.Limit {
		result.Lines, result.HasMore = result.Lines[:q.Limit], true
	}
	return result
}

// sortNewestFirst keeps the order of lines that were printed in the same millisecond.
func sortNewestFirst(lines []Found) {
	slices.SortStableFunc(lines, func(a, b Found) int { return cmp.Compare(b.Line.At, a.Line.At) })
}

// searchLines searches the runs of this node. It returns one line more than the limit, to show that there are more.
func (n Node) searchLines(ctx context.Context, q LineQuery) (reply, error) {
	ctx, cancel := context.WithTimeout(ctx, lineSearchTime)
	defer cancel()
	done, ok := n.awaitTurnToSearch(ctx)
	if !ok {
		return reply{}, errBusySearching
	}
	defer done()

	s := lineSearch{node: n, query: q, output: n.Stored.NewSearch(q.Text), keep: min(max(q.Limit, 1), MaxLines) + 1, from: q.From}
	for run, err := range s.runs() {
		if err != nil {
			return reply{}, err
		}
		s.read(ctx, run)
		if ctx.Err() != nil {
			s.unsearched.StoppedAt = run.StartedAt
			break
		}
	}
	s.fitIntoMessage()
	return reply{Found: s.found, Unsearched: &s.unsearched}, nil
}

// lineSearch is the state of searchLines.
type lineSearch struct {
	node   Node
	query  LineQuery
	output *output.Search
	keep   int // how many lines

	from       time.Time // Earlier lines are not wanted. It advances once enough lines have been found.
	found      []Found   // newest first
	unsearched unsearched
}

// runs yields the selected runs in progress, and then the ended runs that can have a wanted line, newest first.
func (s *lineSearch) runs() iter.Seq2[*history.Run, error] {
	const pageSize = 1000
	return func(yield func(*history.Run, error) bool) {
		q := archive.Query{Allow: s.selector(), Status: s.query.Status, To: s.query.To}
		if s.node.Config().Cluster != nil { // A single agent also has the output from before a change of its name.
			q.Node = s.node.Name()
		}
		inProgress := map[string]bool{}
		for _, run := range s.node.History.Started() {
			inProgress[run.ID] = len(q.Status) == 0 && q.Allow(s.jobOf(&run))
			if inProgress[run.ID] && !yield(&run, nil) {
				return
			}
		}
		for cursor, isLast := "", false; !isLast; {
			q.EndedFrom = s.from
			records, next, err := s.node.Archive.Page(q, cursor, pageSize)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, r := range records {
				isWanted := r.Run != nil && !inProgress[r.Run.ID] && !r.Run.FinishedAt.Before(s.from)
				if isWanted && !yield(r.Run, nil) {
					return
				}
			}
			cursor, isLast = next, next == ""
		}
	}
}

// selector returns a function that reports whether the query selects a job, given the job's present name. A removed job has no
// labels, so only a name or a pattern can select it.
func (s *lineSearch) selector() func(job string) bool {
	selection := jobset.Selection{Patterns: s.query.Patterns, Labels: s.query.Labels}
	labels := map[string]map[string]string{}
	for _, job := range s.node.Config().Jobs {
		labels[job.Name] = job.Labels
	}
	return func(job string) bool { return s.query.Among.Match(job) && selection.Matches(job, labels[job]) }
}

func (s *lineSearch) jobOf(run *history.Run) string {
	return s.node.History.JobOf(history.Record{Run: run})
}

// read adds the newest matching lines of a run.
func (s *lineSearch) read(ctx context.Context, run *history.Run) {
	printed, isKnown := run.Printed()
	if isKnown && printed == 0 {
		return
	}
	var log *jobrun.Log
	if run.Outcome == "" {
		if log, _ = s.node.Dispatcher.RunLog(run.Job, run.ID); log != nil {
			printed = log.Lines()
		}
	}
	var hits []history.Line
	add := func(line history.Line) {
		line.At = cmp.Or(line.At, run.StartedAt.UnixMilli())
		at := time.UnixMilli(line.At)
		if !at.Before(s.from) && (s.query.To.IsZero() || at.Before(s.query.To)) {
			hits = append(hits[max(0, len(hits)+1-s.keep):], line)
		}
	}
	searched := s.output.Run(ctx, run.Job, run.ID, add)
	if searched == 0 && len(hits) == 0 && ctx.Err() == nil {
		for _, line := range s.lastLines(run, log) {
			searched++
			if match, ok := s.output.Match(line); ok {
				add(match)
			}
		}
	}
	if searched < printed && ctx.Err() == nil {
		s.unsearched.NotStored++
	}
	if len(hits) == 0 {
		return
	}
	job := s.jobOf(run)
	for _, line := range slices.Backward(hits) {
		s.found = append(s.found, Found{Job: job, Run: run.ID, Node: s.node.Name(), Line: line})
	}
	if len(s.found) >= s.keep {
		sortNewestFirst(s.found)
		s.found = s.found[:s.keep]
		s.from = time.UnixMilli(s.found[s.keep-1].Line.At)
	}
}

// lastLines returns the lines that stand in for output that is not stored: the node may have no data directory, or a
// full disk. log is nil unless the run is in progress.
func (s *lineSearch) lastLines(run *history.Run, log *jobrun.Log) (lines []history.Line) {
	if log == nil {
		lines, _ = s.node.History.Output(run.Job, run.ID) // After an error, the run counts as not stored.
		return lines
	}
	for after, printed := uint64(0), log.Lines(); after < printed; {
		tail := tailOf(log, after)
		if len(tail.Lines) == 0 {
			break
		}
		lines, after = append(lines, tail.Lines...), tail.After+uint64(len(tail.Lines))
	}
	return lines
}

// fitIntoMessage drops the oldest lines if there are many long ones.
func (s *lineSearch) fitIntoMessage() {
	sortNewestFirst(s.found)
	size := 0
	for i := range s.found {
		encoded, _ := json.Marshal(s.found[i]) // It has only strings and numbers.
		if size += len(encoded) + 1; size > maxFoundBytes {
			s.found, s.unsearched.Dropped = s.found[:i], len(s.found)-i
			return
		}
	}
}
