package deploy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// NextCommand defines "yacron2 next".
func NextCommand(c *base.Command) base.Action {
	c.Describe("List upcoming firings", "[options] [PATH...]", `
Lists when jobs will run, in UTC and in each job's time zone, and notes the
effects of daylight saving time. PATH is a file or a directory. Disabled jobs
are listed only with -job.

-to lists all firings of a period, which may contain at most 10,000 of them.

With -address or YACRON2_HTTP_ADDR, the table starts with the past firings that
are still waiting to run according to that agent.

To try a schedule without a configuration:

  yacron2 next -schedule "30 2 * * *" -timezone Europe/Berlin

Add a PATH to also see jobs with the same schedule or start times.`)
	source := c.SourceFlags()
	source.BundleFlag(c, bundleUsage)
	n := c.Flags.Int("n", 10, "List at most `COUNT` firings. The default is 10, unless -to is given.")
	name := c.Flags.String("job", "", "List only this `JOB`. With -schedule: the job name used to compute hashed (H) fields.")
	from := c.Flags.Bound("from", "List firings after this `TIME` in RFC 3339 form, or from this date on in each job's zone. Now by default.")
	to := c.Flags.Bound("to", "List firings up to and including this `TIME`, or this date in each job's zone.")
	var given []config.Given // a schedule to try; empty: none
	keyFlag := func(option, key, usage string) {
		c.Flags.Func(option, usage, func(text string) error {
			given = append(given, config.Given{Key: key, Text: text})
			return nil
		})
	}
	keyFlag("schedule", "schedule", "Try this `SCHEDULE` instead, which need not be in any file.")
	keyFlag("timezone", "timezone", "With -schedule: the IANA time `ZONE`. UTC by default.")
	keyFlag("utc", "utc", "With -schedule: pass `no` to use this machine's time zone instead of UTC. Ignored if -timezone is set.")
	keyFlag("day-match", "dayMatch", "With -schedule: `RULE` for combining the two day fields, \"and\" (default) or \"or\".")
	c.FormatFlag()
	c.ClientFlags()
	return func(ctx context.Context) (err error) {
		switch {
		case *n < 1 || *n > maxUpcoming:
			return base.Usagef("-n=%d: must be 1 to %d", *n, maxUpcoming)
		case len(given) > 0 && !slices.ContainsFunc(given, func(g config.Given) bool { return g.Key == "schedule" }):
			return base.Usagef("-timezone, -utc and -day-match require -schedule: for jobs, set them in the configuration")
		case len(given) > 0 && *name != "" && !slices.ContainsFunc(given, hashed):
			return base.Usagef("-job and -schedule are mutually exclusive, unless the schedule has an H")
		case from.IsZero():
			from.Time = c.Now()
		}
		window := firingWindow{from: *from, to: *to, limit: *n}
		if !to.IsZero() && !c.Flags.Given("n") {
			window.limit = maxUpcoming + 1 // enough to notice that the period is too long
		}
		cfg := &config.Config{}
		if len(given) == 0 || source.Given() || len(c.Args) > 0 {
			if cfg, err = source.Load(c, agent.Load); err != nil {
				return err
			}
		}
		if len(given) > 0 {
			if i := slices.IndexFunc(given, hashed); i >= 0 {
				given[i].Text = config.ResolveHashed(given[i].Text, *name)
			}
			zone := time.UTC
			if job, _ := config.Try(given, nil); job != nil { // Preview reports errors
				firings, err := window.list([]*jobspec.Job{job})
				if err != nil {
					return err
				}
				zone, *n = job.Location, len(firings)
			}
			preview, diags := describe.Schedule(given, cfg.Jobs, from.Exclusive(zone), *n)
			if diags.HasErrors() {
				_ = diags.Errors().Render(c.Stderr)
				return base.ExitCode(base.ExitFailed)
			}
			return c.Show(preview, nil, func() { printPreview(c.Env, preview) })
		}
		jobs := slices.DeleteFunc(slices.Clone(cfg.Jobs), func(j *jobspec.Job) bool { return !j.Enabled })
		if *name != "" {
			job, err := findJob(cfg.Jobs, *name, func(j *jobspec.Job) string { return j.Name })
			if err != nil {
				return err
			}
			jobs = []*jobspec.Job{job}
		}
		firings, err := window.list(jobs)
		if err != nil {
			return err
		}
		for _, j := range cfg.Jobs {
			if *name == "" && j.DisabledReason != "" { // The file enables the job, so the reader expects it in the list.
				c.Warnf("%s is not listed, because %s", j.Name, j.DisabledReason)
			}
		}
		return c.Show(firings, nil, func() {
			printOwed(ctx, c, *name)
			c.PrintTable([]string{"UTC", "IN ITS ZONE", "ZONE", "JOB", "NOTE"}, lists.Map(firings, func(f Firing) []string {
				return []string{render.Instant(f.At), localText(f.Local), string(f.Zone), f.Job, string(f.Note)}
			}), noFirings)
		})
	}
}

// hashed reports whether a value is a schedule that depends on the name of its job.
func hashed(g config.Given) bool {
	return g.Key == "schedule" && config.ResolveHashed(g.Text, "any") != strings.Join(strings.Fields(g.Text), " ")
}

const noFirings = "No upcoming firings."

// Firing is one row of the list.
type Firing struct {
	Job   string         `json:"job"`
	At    api.Instant    `json:"at"`
	Local string         `json:"local"` // RFC 3339 in the job's zone
	Zone  api.NullString `json:"zone"`
	Note  api.NullString `json:"note"` // what a clock change does to it
}

// localText reformats an instant in RFC 3339 form for a table, and keeps its offset.
func localText(local string) string {
	at, err := time.Parse(time.RFC3339, local)
	if err != nil { // after the year 9999
		return local
	}
	return at.Format("Mon 2006-01-02 15:04:05 -07:00")
}

// maxUpcoming is the largest number of firings that next lists.
const maxUpcoming = 10_000

// firingWindow selects the firings to list.
type firingWindow struct {
	from, to timetext.Bound // to is zero if only limit ends the list
	limit    int
}

// list is like firings, but returns an error if the period is reversed or too long.
func (w firingWindow) list(jobs []*jobspec.Job) ([]Firing, error) {
	// Dates depend on the zone, so the period can be empty for only some of the jobs.
	hasPeriod := func(j *jobspec.Job) bool { return !w.endsBefore(w.from.First(j.Location), j.Location) }
	if len(jobs) > 0 && !slices.ContainsFunc(jobs, hasPeriod) {
		return nil, base.Usagef("-to is before the start of the period").WithHint("set -from to list past firings")
	}
	list := w.firings(jobs)
	if len(list) > maxUpcoming {
		return nil, base.Usagef("the period has more than %d firings", maxUpcoming).WithHint("choose a shorter period, or limit the list with -job or -n")
	}
	return list, nil
}

func (w firingWindow) endsBefore(at time.Time, zone *time.Location) bool {
	return !w.to.IsZero() && w.to.Last(zone).Before(at)
}

// firings returns the first firings of all jobs together, by instant and then in the order of the jobs.
func (w firingWindow) firings(jobs []*jobspec.Job) []Firing {
	list, n := []Firing{}, w.limit
	var cutoff time.Time // the list has enough firings up to this instant; zero: not yet
	for _, j := range jobs {
		for after, left := w.from.Exclusive(j.Location), n; left > 0 && !j.Schedule.Reboot(); left-- {
			next := schedule.Upcoming(j.Schedule, j.Location, after, 1)
			if len(next) == 0 || w.endsBefore(next[0].At, j.Location) {
				break
			}
			if !cutoff.IsZero() && !next[0].At.Before(cutoff) {
				break
			}
			o := next[0]
			after = o.At
			if len(j.After) > 0 {
				o.Note = j.ScheduleText
			}
			list = append(list, Firing{j.Name, api.At(o.At), o.Local.Format(time.RFC3339), api.NullString(j.Timezone), api.NullString(o.Note)})
		}
		if len(list) > 2*n {
			list = earliest(list, n)
			cutoff = list[n-1].At.Time
		}
	}
	return earliest(list, n)
}

func earliest(list []Firing, n int) []Firing {
	slices.SortStableFunc(list, func(a, b Firing) int { return a.At.Compare(b.At.Time) })
	return list[:min(len(list), n)]
}

// printOwed lists the waiting firings of a job, or of all jobs if job is "". Only an agent knows these firings, so
// nothing is printed unless an agent's address was given. An unreachable agent causes only a warning, because the
// upcoming firings can be computed from the files.
func printOwed(ctx context.Context, c *base.Command, job string) {
	if c.Address == "" {
		return
	}
	jobs, err := c.FetchJobs(ctx, api.JobQuery{Name: job})
	if err != nil {
		c.Warnf("cannot list the firings that are waiting to run: %v", err)
	}
	var rows [][]string
	for _, j := range jobs {
		if j.Owed != nil {
			rows = append(rows, []string{j.Name, view.OwedText(j.Owed)})
		}
	}
	if len(rows) > 0 {
		c.Table([]string{"JOB", "OWED"}, rows)
		c.Printf("\n")
	}
}

// printPreview lists the firings of the schedule in -schedule, and warnings about it.
func printPreview(e base.Env, preview api.SchedulePreview) {
	e.PrintTable([]string{"UTC", "IN ITS ZONE", "ZONE", "NOTE"}, lists.Map(preview.Firings, func(f api.Firing) []string {
		return []string{render.Instant(f.At), localText(f.Local), string(preview.Timezone), string(f.Note)}
	}), noFirings)
	if names := preview.Jobs; len(names) > 0 {
		rest := preview.JobsTotal - len(names)
		e.Printf("Jobs with the same schedule: %s%s.\n", render.Plain(strings.Join(names, ", ")), render.If(rest > 0, fmt.Sprintf(" and %d more", rest)))
	}
	for _, w := range preview.Warnings {
		e.Warnf("%s", w.Message)
		if w.Hint != "" {
			e.Hintf("%s", w.Hint)
		}
	}
}

// bundleUsage describes -bundle for the commands that only read the jobs.
const bundleUsage = "Read the directories as yacron2 apply would: as if they were copied into one, and without the accounts and files of a node."

// findJob returns the configured job with a name.
func findJob[T any](jobs []T, name string, nameOf func(T) string) (job T, err error) {
	names := lists.Map(jobs, nameOf)
	if i := slices.Index(names, name); i >= 0 {
		return jobs[i], nil
	}
	return job, base.Failf("the configuration has no job %q%s", name, render.DidYouMean(name, names))
}
