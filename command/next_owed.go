package command

import "context"

// printOwed lists what jobs still owe, if an agent is named: the files can't show that. An agent that does
// not answer is no error, since the coming firings are known without it.
func (c *nextCommand) printOwed(ctx context.Context) {
	if c.address == "" {
		return
	}
	jobs, err := c.fetchJobs(ctx)
	if err != nil {
		c.warnf("owed firings are left out: %s", plain(err.Error()))
	}
	var rows [][]string
	for _, j := range jobs {
		if j.Owed != nil && (c.job == "" || c.job == j.Name) {
			rows = append(rows, []string{j.Name, owedText(j.Owed)})
		}
	}
	if len(rows) > 0 {
		table(c.Stdout, []string{"JOB", "OWED"}, rows)
		c.printf("\n")
	}
}
