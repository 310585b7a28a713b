package api

import "context"

// ReportAnswer is the result of sending a test report.
type ReportAnswer struct {
	Hook      string `json:"hook"`      // as in the configuration, such as onFailure
	Reporter  string `json:"reporter"`  // likewise, such as mail
	Delivered bool   `json:"delivered"` // the receiver has accepted it
	Answer    string `json:"answer"`    // of the receiver, or why the report did not arrive
}

// TestReports makes the agent send a test report to each of a job's receivers, and returns the
// results. It takes up to a minute. Agents older than 0.2 respond with 404.
func (c *Client) TestReports(ctx context.Context, job string) ([]ReportAnswer, error) {
	return post[[]ReportAnswer](ctx, c, jobPath(job, "test-reports"), nil)
}
