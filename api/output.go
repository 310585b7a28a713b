package api

import (
	"context"
	"net/url"
)

// RunOutput is the response to GET /jobs/{name}/runs/{id}/output: the last lines that a run of
// any node has printed.
type RunOutput struct {
	RunID string    `json:"run_id"`
	Node  string    `json:"node"`
	Lines []LogLine `json:"lines"` // empty if it printed nothing, or if that is not kept any more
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

// FoundLine is an entry of GET /output: the first line of a run that has the text.
type FoundLine struct {
	Job   string `json:"job"`
	RunID string `json:"run_id"`
	Node  string `json:"node"`
	LogLine
}

// Search returns up to 100 of the newest runs of all nodes whose output contains a text, ignoring case.
// The text must have at least 3 characters.
func (c *Client) Search(ctx context.Context, text string) ([]FoundLine, error) {
	return get[[]FoundLine](ctx, c, withQuery("/output", "text", text))
}
