package command

import (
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

func (c *jobListCommand) run(ctx context.Context) int {
	jobs, err := ask(&c.Meta, func(a *api.Client) ([]api.Job, error) { return a.Jobs(ctx) })
	if err != nil {
		return c.fail(err)
	}
	if c.format == formatJSON {
		return c.json(append([]api.Job{}, jobs...))
	}
	if len(jobs) == 0 {
		c.printf("This agent has no jobs.\n")
		return exitOK
	}
	running, disabled, gated, owned := 0, 0, false, false
	for _, j := range jobs {
		if j.Running {
			running++
		}
		if !j.Enabled {
			disabled++
		}
		gated = gated || j.ClusterPolicy != ""
		owned = owned || j.ClusterOwner != nil
	}
	c.printf("%s, %d running, %d disabled\n\n", count(len(jobs), "job"), running, disabled)
	header := []string{"JOB", "SCHEDULE", "ZONE", "STATE", "LAST RUN"}
	// Only a cluster with election has more to say.
	if gated {
		header = append(header, "POLICY")
	}
	if owned {
		header = append(header, "OWNER")
	}
	rows := make([][]string, len(jobs))
	for i := range jobs {
		j := &jobs[i]
		rows[i] = []string{j.Name, j.Schedule, zoneText(j), stateText(j), runText(j.LastRun, c.Now())}
		if gated {
			rows[i] = append(rows[i], j.ClusterPolicy)
		}
		if owned {
			owner := ""
			if j.ClusterOwner != nil {
				owner = string(*j.ClusterOwner)
			}
			rows[i] = append(rows[i], owner)
		}
	}
	table(c.Stdout, header, rows)
	return exitOK
}
