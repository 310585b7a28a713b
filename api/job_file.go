package api

import "context"

// JobFile is a script or other file that is part of a job.
type JobFile struct {
	Name   string `json:"name"` // relative to the configuration directory, with slashes
	Size   int    `json:"size"` // in bytes
	SHA256 string `json:"sha256"`
	Script bool   `json:"script,omitempty"` // the job runs this file
	// Content is set only in the response to GET /jobs/{name}/file.
	Content []byte `json:"content,omitempty"`
}

// JobFileContent returns the content of one of the [Job.Files]. It needs the scope admin.
func (c *Client) JobFileContent(ctx context.Context, job, name string) ([]byte, error) {
	f, err := get[JobFile](ctx, c, jobPath(job, "file", "path", name))
	return f.Content, err
}
