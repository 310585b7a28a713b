package api

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// The events of a log stream.
const (
	EventLine = "line"
	EventEnd  = "end"
)

// Reasons for a log stream to end, other than the end of the run.
const (
	LogEndNoOutput = "no-output" // the job has never run
	LogEndRunning  = "running"   // the run is still active, but was not followed or is on another node
)

// StreamAgent is the Stream of a note that replaces missing lines; see WholeLogs.
const StreamAgent = "agent"

// LogLine is one captured line.
type LogLine struct {
	ID     string `json:"-"`      // for resuming with LogsAfter
	Stream string `json:"stream"` // stdout or stderr
	Line   string `json:"line"`   // without the newline
	// At is when the line was printed; absent if it is not known.
	At Instant `json:"at,omitzero"`
	// Partial is set by WholeLogs if a long line continues in the next LogLine.
	Partial bool `json:"partial,omitempty"`
	// Shortened is set if a part of a long line is left out. WholeLogs returns as much of the line as was
	// stored.
	Shortened bool `json:"shortened,omitempty"`
}

// LogEnd marks the end of a run's output.
type LogEnd struct {
	Reason string `json:"reason,omitempty"`
	// Node is set if the run is on another node.
	Node string `json:"node,omitempty"`
	// Error is set by WholeLogs if output may be missing because that node could not be asked.
	Error string `json:"error,omitempty"`
}

// maxEventSize bounds one line of an event stream, in bytes.
const maxEventSize = 64 << 20

// Logs streams the output of a job's newest run: retained lines first, then new ones. It returns when
// the run ends, take fails or ctx is done.
func (c *Client) Logs(ctx context.Context, job string, take func(LogLine) error) (LogEnd, error) {
	return c.LogsAfter(ctx, job, "", take)
}

// LogsAfter is like Logs, but resumes after the line with the given ID if that line belongs to the
// newest run. "" starts with the retained lines.
func (c *Client) LogsAfter(ctx context.Context, job, id string, take func(LogLine) error) (LogEnd, error) {
	return c.logs(ctx, c.scoped(jobPath(job, "logs")), id, take)
}

// LogsSoFar is like Logs, but returns after the retained lines instead of following the run.
func (c *Client) LogsSoFar(ctx context.Context, job string, take func(LogLine) error) (LogEnd, error) {
	return c.logs(ctx, c.scoped(jobPath(job, "logs", "follow", "false")), "", take)
}

// RunLogs is like Logs for a specific run on any node. The node may be "" if the run is in the history. The
// stream ends with LogEndRunning if that node stops answering.
func (c *Client) RunLogs(ctx context.Context, job, run, node string, take func(LogLine) error) (LogEnd, error) {
	return c.logs(ctx, jobPath(job, "runs/"+url.PathEscape(run)+"/logs", "node", node), "", take)
}

// WholeLogs streams the complete stored output of a run on any node, from its first line. If follow is set, it
// returns when the run ends. Otherwise it returns after the output that exists so far.
func (c *Client) WholeLogs(ctx context.Context, job, run string, follow bool, take func(LogLine) error) (LogEnd, error) {
	return c.logs(ctx, jobPath(job, "runs/"+url.PathEscape(run)+"/logs", "all", "true", "follow", strconv.FormatBool(follow)), "", take)
}

// WholeLogsAfter is like WholeLogs without follow, but skips the given number of lines.
func (c *Client) WholeLogsAfter(ctx context.Context, job, run string, lines int, take func(LogLine) error) (LogEnd, error) {
	return c.logs(ctx, jobPath(job, "runs/"+url.PathEscape(run)+"/logs", "all", "true", "follow", "false"), run+"-"+strconv.Itoa(lines), take)
}

func (c *Client) logs(ctx context.Context, path, id string, take func(LogLine) error) (LogEnd, error) {
	var end LogEnd
	err := c.events(ctx, path, id, func(m message) (err error) {
		switch m.name {
		case EventLine:
			line, err := decode[LogLine](c.address, m.data)
			if err != nil {
				return err
			}
			line.ID = m.id
			return take(line)
		case EventEnd:
			end, err = decode[LogEnd](c.address, m.data)
			return cmp.Or(err, io.EOF)
		}
		return nil // ignore events added by later versions
	})
	return end, err
}

// message is one server-sent event.
type message struct {
	name, id string
	data     []byte
}

// events reads a stream of server-sent events, starting after the given ID, until take returns an error. The
// callback returns io.EOF to stop normally.
func (c *Client) events(ctx context.Context, path, after string, take func(message) error) error {
	resp, err := c.open(ctx, http.MethodGet, path, map[string]string{"Accept": eventStreamType, "Last-Event-ID": after}, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if !isEventStream(resp) {
		return fmt.Errorf("%s%s: %w: no event stream", c.address, path, ErrNotAgent)
	}
	return c.readEvents(ctx, resp, after, take)
}

const eventStreamType = "text/event-stream"

func isEventStream(resp *http.Response) bool {
	return strings.HasPrefix(resp.Header.Get("Content-Type"), eventStreamType)
}

// readEvents is events for a response that has already arrived.
func (c *Client) readEvents(ctx context.Context, resp *http.Response, after string, take func(message) error) error {
	scanner := bufio.NewScanner(resp.Body)
	scanner.Buffer(nil, maxEventSize)
	m := message{id: after}
	for scanner.Scan() {
		field, value, _ := bytes.Cut(scanner.Bytes(), []byte(":"))
		value = bytes.TrimPrefix(value, []byte(" "))
		switch string(field) {
		case "event":
			m.name = string(value)
		case "id":
			m.id = string(value)
		case "data":
			m.data = append(m.data, value...)
		}
		if len(scanner.Bytes()) > 0 || m.data == nil {
			continue
		}
		err := take(m)
		m = message{id: m.id} // an ID applies until the next one
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
	err := c.unreachable(ctx, cmp.Or(scanner.Err(), io.ErrUnexpectedEOF))
	if gone, ok := errors.AsType[*UnreachableError](err); ok {
		gone.Began = true
	}
	return err
}

// RunOutput is the response to GET /jobs/{name}/runs/{id}/output: the last lines that a run of
// any node has printed.
type RunOutput struct {
	RunID string    `json:"run_id"`
	Node  string    `json:"node"`
	Lines []LogLine `json:"lines"` // empty if the run printed nothing or its output has expired
}

// MarshalJSON implements json.Marshaler. Lists are never null.
func (o RunOutput) MarshalJSON() ([]byte, error) {
	o.Lines = orEmpty(o.Lines)
	type wire RunOutput // without methods
	return encode(wire(o))
}

// Output returns the last lines of output of a run on any node.
func (c *Client) Output(ctx context.Context, job, run string) (RunOutput, error) {
	return get[RunOutput](ctx, c, jobPath(job, "runs/"+url.PathEscape(run)+"/output"))
}

// FoundLine is an entry of GET /output: a line of a run that contains the search text.
type FoundLine struct {
	Job   string `json:"job"`
	RunID string `json:"run_id"`
	Node  string `json:"node"`
	LogLine
}

// SearchResult is the response to GET /output with coverage=true, or with the parameter lines.
type SearchResult struct {
	Found []FoundLine `json:"found"` // must not be nil when encoded
	// Omissions says in sentences which output was not searched, although the request covers it.
	Omissions []string `json:"omissions,omitempty"`
	// More is set by SearchLines if older lines match too.
	More bool `json:"more,omitempty"`
}

// Search returns up to 100 of the newest runs of all nodes whose output contains a text, ignoring case.
// The text must have at least 3 characters.
func (c *Client) Search(ctx context.Context, text string) ([]FoundLine, error) {
	return get[[]FoundLine](ctx, c, withQuery("/output", "text", text))
}

// LineQuery selects lines of output. Fields with their zero value do not filter the result.
type LineQuery struct {
	Text      string // which a line must contain, ignoring case; at most 200 characters
	Selection Selection
	Node      string
	Status    []string  // the outcomes of the runs
	From, To  time.Time // From <= LogLine.At < To

	Limit int // from 1 to 1,000; the default is 100
}

// SearchLines returns the newest lines that a query selects on any node, newest first. It includes runs in progress. An
// agent before 0.13 answers with the status 400.
func (c *Client) SearchLines(ctx context.Context, q LineQuery) (SearchResult, error) {
	path := withQuery("/output", "lines", countParam(cmp.Or(q.Limit, 100)), "grep", q.Text, "node", q.Node,
		"status", strings.Join(q.Status, ","), "from", timeParam(q.From), "to", timeParam(q.To))
	return get[SearchResult](ctx, c, q.Selection.addTo(path))
}
