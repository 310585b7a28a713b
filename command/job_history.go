package command

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// jobHistoryCommand lists the finished runs of one job.
type jobHistoryCommand struct {
	Meta
	newest int
}

func (c *jobHistoryCommand) flags(fs *flag.FlagSet) {
	fs.IntVar(&c.newest, "n", 10, "List the latest `COUNT` runs and missed firings, 10 by default.")
	c.clusterFlag(fs)
	c.formatFlag(fs)
}

func (c *jobHistoryCommand) about() (synopsis, usage, text string) {
	return "List a job's runs and missed firings", "[options] JOB", `
Lists a job's finished runs on all nodes, oldest first, and its missed firings
with their reasons. With -format=json, prints the response of GET
/jobs/JOB/runs, which covers other nodes only with -cluster.`
}

func (c *jobHistoryCommand) run(ctx context.Context) error {
	if c.newest < 1 {
		return usagef("-n=%d: must be a number above 0", c.newest)
	}
	runs, err := queryScoped(&c.Meta, func(a *api.Client) (api.Runs, error) { return a.Runs(ctx, c.args[0]) })
	if err != nil {
		return err
	}
	if c.format == formatJSON {
		return c.json(runs)
	}
	c.printf("%s: %s\n", plain(c.args[0]), statsText(&runs.Stats))
	c.printRuns(runs.Runs[max(0, len(runs.Runs)-c.newest):])
	c.printMissed(runs.Missed[max(0, len(runs.Missed)-c.newest):])
	return nil
}

// printMissed lists firings that did not run, if there are any.
func (m *Meta) printMissed(list []api.Missed) {
	rows := make([][]string, len(list))
	for i, f := range list {
		firing := spanText(f.First, f.Firing)
		if f.Count > 1 {
			firing += fmt.Sprintf(" (%d)", f.Count)
		}
		rows[i] = []string{firing, f.Code, f.Node, f.Reason}
	}
	m.section([]string{"MISSED", "CAUSE", "NODE", "REASON"}, rows)
}

// printRuns lists finished runs, if there are any.
func (m *Meta) printRuns(runs []api.Run) {
	rows := make([][]string, len(runs))
	for i, r := range runs {
		exit := ""
		if r.ExitCode != nil {
			exit = api.ExitText(*r.ExitCode)
		}
		reason := string(r.FailReason)
		if len(r.Notes) > 0 {
			reason = strings.Trim(reason+"; "+strings.Join(r.Notes, "; "), "; ")
		}
		rows[i] = []string{instantText(r.FinishedAt), r.Outcome, exit, secondsText(r.Duration), secondsText(r.CPUSeconds), sizeText(r.MaxRSSBytes), triggerText(r.Trigger, r.Attempt), r.Node, reason}
	}
	m.section([]string{"ENDED", "OUTCOME", "EXIT", "TOOK", "CPU", "MEMORY", "TRIGGER", "NODE", "REASON"}, rows)
}

// triggerText names a trigger, and the attempt from the second on.
func triggerText(trigger string, attempt int) string {
	if attempt > 1 {
		trigger += fmt.Sprintf(" %d", attempt)
	}
	return trigger
}

// statsText sums up the runs that the agent keeps.
func statsText(s *api.Stats) string {
	if s.Total == 0 {
		return "no runs yet"
	}
	text := fmt.Sprintf("%s kept, %d success, %d failure, %d cancelled", count(s.Total, "run"), s.Success, s.Failure, s.Cancelled)
	if s.Lost > 0 {
		text += fmt.Sprintf(", %d lost", s.Lost)
	}
	if s.Missed > 0 {
		text += fmt.Sprintf(", %d missed while no agent was running", s.Missed)
	}
	if s.SuccessRate != nil {
		text += fmt.Sprintf(", success rate %.0f%%", 100**s.SuccessRate)
	}
	if s.AvgDuration != nil {
		text += ", " + secondsText(s.AvgDuration) + " on average"
	}
	return text
}
