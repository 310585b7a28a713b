package command

import (
	"cmp"
	"context"
	"flag"

	"github.com/yacron2/yacron2/api"
)

// jobListCommand lists all jobs of an agent.
type jobListCommand struct{ Meta }

func (c *jobListCommand) flags(fs *flag.FlagSet) {
	c.clusterFlag(fs)
	c.formatFlag(fs)
}

func (c *jobListCommand) about() (synopsis, usage, text string) {
	return "List the jobs", "[options]", `
Lists the jobs in configuration order, with their current runs and latest
results on all nodes. With -format=json, prints the response of GET /jobs, which
covers other nodes only with -cluster.`
}

func (c *jobListCommand) run(ctx context.Context) error {
	jobs, err := queryScoped(&c.Meta, func(a *api.Client) ([]api.Job, error) { return a.Jobs(ctx) })
	if err != nil {
		return err
	}
	if c.format == formatJSON {
		return c.json(append([]api.Job{}, jobs...))
	}
	if len(jobs) == 0 {
		c.printf("This agent has no jobs.\n")
		return nil
	}
	running, disabled := 0, 0
	rows := make([][]string, len(jobs))
	for i, j := range jobs {
		if j.Running {
			running++
		}
		if !j.Enabled {
			disabled++
		}
		owner := ""
		if j.ClusterOwner != nil {
			owner = cmp.Or(string(*j.ClusterOwner), "-")
		}
		rows[i] = []string{j.Name, j.Schedule, zoneText(&j), stateText(&j), runText(j.LastRun, c.Now()), j.ClusterPolicy, owner}
	}
	c.printf("%s, %d running, %d disabled\n\n", count(len(jobs), "job"), running, disabled)
	table(c.Stdout, []string{"JOB", "SCHEDULE", "ZONE", "STATE", "LAST RUN", "POLICY", "OWNER"}, rows, "POLICY", "OWNER")
	return nil
}
