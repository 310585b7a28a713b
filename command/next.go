package command

import (
	"context"
	"flag"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// nextCommand lists the coming firings of a configuration.
type nextCommand struct {
	Meta
	source sourceFlags
	count  int
	job    string
	from   time.Time      // zero: now
	given  []config.Given // a schedule to try; empty: none
}

func (c *nextCommand) flags(fs *flag.FlagSet) {
	c.source.add(fs, &c.Env)
	fs.IntVar(&c.count, "n", 10, "List `COUNT` firings, 10 by default.")
	fs.StringVar(&c.job, "job", "", "List only this `JOB`.")
	fs.Func("from", "List firings after this `TIME`, in RFC 3339 form or as a date (midnight UTC). Now by default.", setInstant(&c.from))
	for _, key := range []struct{ option, key, usage string }{
		{"schedule", "schedule", "Try this `SCHEDULE` instead, which need not be in any file."},
		{"timezone", "timezone", "With -schedule: the IANA time `ZONE`. UTC by default."},
		{"utc", "utc", "With -schedule: `no` for the zone of this machine, where there is no -timezone."},
		{"day-match", "dayMatch", "With -schedule: `RULE` for combining the two day fields, \"and\" (default) or \"or\"."},
	} {
		fs.Func(key.option, key.usage, func(text string) error {
			c.given = append(c.given, config.Given{Key: key.key, Text: text})
			return nil
		})
	}
	c.formatFlag(fs)
	c.clientFlags(fs)
}

func (c *nextCommand) about() (synopsis, usage, text string) {
	return "List upcoming firings", "[options] [PATH...]", `
Lists when jobs will run, in UTC and in each job's time zone, and notes the
effects of daylight saving time. PATH is a file or a directory. Disabled jobs
are listed only with -job.

With -address or YACRON2_HTTP_ADDR, the table starts with the firings that jobs
still owe according to that agent.

To try a schedule without a configuration:

  yacron2 next -schedule "30 2 * * *" -timezone Europe/Berlin

Add a PATH to also see jobs with the same schedule or start times.`
}

// firing is one row of the list.
type firing struct {
	Job   string         `json:"job"`
	At    api.Instant    `json:"at"`
	Local string         `json:"local"` // RFC 3339 in the job's zone
	Zone  api.NullString `json:"zone"`
	Note  api.NullString `json:"note"` // what a clock change does to it

	local time.Time
}

func (c *nextCommand) run(ctx context.Context) error {
	const most = 10_000
	if c.count < 1 || c.count > most {
		return usagef("-n=%d: must be 1 to %d", c.count, most)
	}
	if c.from.IsZero() {
		c.from = c.Now()
	}
	if len(c.given) > 0 {
		return c.try()
	}
	cfg, err := c.source.load(&c.Meta, agent.Load)
	if err != nil {
		return err
	}
	jobs := cfg.Jobs
	if c.job != "" {
		job, err := findJob(jobs, c.job, func(j *scheduler.Job) string { return j.Name })
		if err != nil {
			return err
		}
		jobs = []*scheduler.Job{job}
	}
	firings := c.firings(jobs)
	if c.format == formatJSON {
		return c.json(firings)
	}
	c.printOwed(ctx)
	if len(firings) == 0 {
		c.printf("No upcoming firings.\n")
		return nil
	}
	rows := make([][]string, len(firings))
	for i, f := range firings {
		rows[i] = []string{instantText(f.At), f.local.Format(inZone), string(f.Zone), f.Job, string(f.Note)}
	}
	table(c.Stdout, []string{"UTC", "IN ITS ZONE", "ZONE", "JOB", "NOTE"}, rows)
	return nil
}

// inZone is how an instant is written in a job's zone.
const inZone = "Mon 2006-01-02 15:04:05 -07:00"

// firings returns the first firings of all jobs together, by instant and then in the
// order of the configuration.
func (c *nextCommand) firings(jobs []*scheduler.Job) []firing {
	list := []firing{}
	var cutoff time.Time // the list has enough firings up to this instant; zero: not yet
	for _, j := range jobs {
		if j.Schedule.Reboot() || !j.Enabled && c.job == "" {
			continue
		}
		for from, n := c.from, 0; n < c.count; n++ {
			next := schedule.Upcoming(j.Schedule, j.Location, from, 1)
			if len(next) == 0 || !cutoff.IsZero() && !next[0].At.Before(cutoff) {
				break
			}
			o := next[0]
			from = o.At
			if len(j.After) > 0 {
				o.Note = j.ScheduleText
			}
			list = append(list, firing{
				Job: j.Name, At: api.At(o.At), Local: o.Local.Format(time.RFC3339), Zone: api.NullString(j.Timezone),
				Note: api.NullString(o.Note), local: o.Local,
			})
		}
		if len(list) > 2*c.count {
			list = earliest(list, c.count)
			cutoff = list[c.count-1].At.Time
		}
	}
	return earliest(list, c.count)
}

func earliest(list []firing, n int) []firing {
	slices.SortStableFunc(list, func(a, b firing) int { return a.At.Compare(b.At.Time) })
	return list[:min(len(list), n)]
}

// printOwed lists what jobs still owe, if an agent is named: the files can't show that. An agent that does
// not answer is no error, since the coming firings are known without it.
func (c *nextCommand) printOwed(ctx context.Context) {
	if c.address == "" {
		return
	}
	jobs, err := c.fetchJobs(ctx)
	if err != nil {
		c.warnf("cannot list owed firings: %s", err.Error())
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

// try lists the firings of the schedule in -schedule, and warnings about it.
func (c *nextCommand) try() error {
	switch {
	case !slices.ContainsFunc(c.given, func(g config.Given) bool { return g.Key == "schedule" }):
		return usagef("-timezone, -utc and -day-match require -schedule: for jobs, set them in the configuration")
	case c.job != "":
		return usagef("-job and -schedule are mutually exclusive")
	}
	var jobs []*scheduler.Job
	if c.source.given() || len(c.args) > 0 {
		cfg, err := c.source.load(&c.Meta, agent.Load)
		if err != nil {
			return err
		}
		jobs = cfg.Jobs
	}
	preview, diags := httpapi.Preview(c.given, jobs, c.from, c.count)
	if diags.HasErrors() {
		_ = diags.Errors().Render(c.Stderr)
		return exitCode(exitFailed)
	}
	if c.format == formatJSON {
		return c.json(preview)
	}
	rows := make([][]string, len(preview.Firings))
	for i, f := range preview.Firings {
		local, err := time.Parse(time.RFC3339, f.Local)
		if err != nil {
			return err
		}
		rows[i] = []string{instantText(f.At), local.Format(inZone), string(preview.Timezone), string(f.Note)}
	}
	if len(rows) == 0 {
		c.printf("No upcoming firings.\n")
	} else {
		table(c.Stdout, []string{"UTC", "IN ITS ZONE", "ZONE", "NOTE"}, rows)
	}
	if names := preview.Jobs; len(names) > 0 {
		more := ""
		if rest := preview.JobsTotal - len(names); rest > 0 {
			more = " and " + strconv.Itoa(rest) + " more"
		}
		c.printf("Jobs with the same schedule: %s%s.\n", plain(strings.Join(names, ", ")), more)
	}
	for _, w := range preview.Warnings {
		c.warnf("%s", w.Message)
		if w.Hint != "" {
			c.hintf("%s", w.Hint)
		}
	}
	return nil
}
