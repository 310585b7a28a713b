package lookup

import (
	"context"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
)

// WholeRunID expands a short ID of a run of the job in the arguments. It returns any other text unchanged, and also a short
// ID that matches no run, so that the next request reports it.
func WholeRunID(ctx context.Context, c *base.Command, id string) (string, error) {
	if len(id) != base.ShortIDLength {
		return id, nil
	}
	matches, err := runIDsEndingIn(ctx, c, id)
	switch {
	case err != nil:
		return "", err
	case len(matches) == 0:
		return id, nil
	case len(matches) > 1:
		return "", base.Failf("several runs of %s have an ID that ends in %s", c.Job, id).WithHint("give a whole ID: %s", render.Names(matches, render.ListedHosts))
	}
	return matches[0], nil
}

// runIDsEndingIn searches all runs of the job. It begins with the runs in progress, so that it also finds a run that ends
// meanwhile.
func runIDsEndingIn(ctx context.Context, c *base.Command, suffix string) (matches []string, err error) {
	consider := func(id string) {
		if strings.HasSuffix(id, suffix) {
			matches = append(matches, id)
		}
	}
	jobs, err := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: c.Job, Brief: true})
	if err != nil {
		return nil, err
	}
	for _, job := range jobs {
		for _, run := range job.RunningOn {
			consider(run.ID)
		}
	}
	for page, err := range c.Client.RunPages(ctx, api.RunQuery{Job: c.Job, Limit: RunsPerPage}) {
		if err != nil {
			return nil, err
		}
		for _, r := range page.Runs {
			if r.Run != nil && !IsOfOtherJob(r, c.Job) {
				consider(r.Run.ID)
			}
		}
	}
	return lists.Distinct(matches), nil
}

// IsOfOtherJob reports whether a record is in the response only because the agent treats a name that contains * as a pattern.
func IsOfOtherJob(r api.RunRecord, job string) bool { return r.Job != job && jobset.Match(job, r.Job) }

// RunsPerPage is the most that an agent sends at once.
const RunsPerPage = 1000
