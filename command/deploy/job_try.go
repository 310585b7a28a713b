package deploy

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	reporting "github.com/yacron2/yacron2/agent/notifier"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/valuefile"
)

// servicePath is the PATH that systemd gives to a service.
const servicePath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// jobTry runs one job of some files, without an agent.
type jobTry struct {
	*base.Command
	source   *base.Source
	at       *timetext.Bound
	set      map[string]string // parameters
	printEnv bool
	inherit  bool
}

// JobTryCommand defines "yacron2 job try".
func JobTryCommand(c *base.Command) base.Action {
	c.Describe("Run a job from its files, without an agent", "[options] JOB [PATH ...]", `
Runs a job once on this machine, as an agent would: with its user, directory,
shell, secrets, time limit and failsWhen. The job gets the bare environment of a
service, not that of this terminal. Each PATH is a configuration file or a
directory, which may be one for apply.

A job without workingDirectory starts in the current directory, as it would under
an agent that you start here with the same paths. With the default configuration
directory it starts in /, as it would under the service.

Prints the output, and then on standard error the result, the values that the job
wrote for later steps, and the reports that an agent would send. Nothing is
recorded, sent, retried or polled. The command really runs, regardless of
enabled, nodes, after, uses and concurrencyPolicy.

Exit codes: 0 the job succeeded, 2 invalid usage, 130 interrupted. If the job
fails, its own exit code is returned, or 1 if that is 0 or missing.`)
	t := &jobTry{Command: c, source: c.SourceFlags()}
	t.source.BundleFlag(c, "Read the directories as yacron2 apply would: as if they were copied into one.")
	t.at = c.Flags.Bound("at", "Scheduled `TIME` to pass to the job in YACRON2_FIRING. A date selects that day's first firing in the job's time zone. The default is now, if the job has a schedule.")
	t.set = c.Flags.Parameters("Set a parameter, or a value that an earlier job would supply, as `NAME=VALUE`. Can be repeated.")
	c.Flags.BoolVar(&t.printEnv, "env", false, "Only print the job's environment, with *** for secrets.")
	c.Flags.BoolVar(&t.inherit, "inherit", false, "Let the job inherit the environment and working directory of this command. Useful inside the agent's container.")
	return t.execute
}

func (c *jobTry) execute(ctx context.Context) error {
	cfg, job, err := c.load()
	if err != nil {
		return err
	}
	trial := c.trial(cfg, job)
	if c.printEnv {
		return c.printEnvironment(ctx, trial)
	}

	// The job has its own session, so it would outlive this process, and lose its time limit.
	ctx, stop := base.UntilStopped(ctx, syscall.SIGPIPE)
	defer stop()
	finished, err := trial.Run(ctx)
	if err != nil {
		return err
	}
	c.printVerdict(finished, reporting.Preview(ctx, cfg, finished))
	if finished.Run.Outcome == history.Cancelled {
		return base.ExitCode(base.ExitInterrupted)
	}
	if finished.Run.CleanupFailure() != "" && finished.Run.Outcome == history.Success {
		return base.ExitCode(base.ExitFailed)
	}
	if finished.Run.Outcome != history.Success && finished.Run.Outcome != history.Skipped {
		return base.ExitCode(base.CodeOfFailedRun(finished.Run.ExitCode))
	}
	return nil
}

// load reads the configuration, prints the warnings that may concern the job, and checks that the job can start.
func (c *jobTry) load() (*config.Config, *jobspec.Job, error) {
	exists := func(path string) bool { _, err := os.Stat(path); return err == nil }
	if len(c.Args) == 1 && exists(c.Job) && !exists(c.Args[0]) {
		return nil, nil, base.Usagef("there is no file %q", c.Args[0]).
			WithHint("the job comes first: %s", shell.Join("yacron2", "job", "try", c.Args[0], c.Job))
	}
	if err := c.source.Resolve(c.Command); err != nil {
		return nil, nil, err
	}
	cfg, diags := agent.LoadForJob(c.source.Options, c.Job)
	if diags.HasErrors() {
		return nil, nil, diags
	}
	nameOf := func(j *jobspec.Job) string { return j.Name }
	job, err := findJob(cfg.Jobs, c.Job, nameOf)
	if err != nil {
		return nil, nil, c.Explain(err).WithHint("its jobs: %s", cmp.Or(render.Names(lists.Map(cfg.Jobs, nameOf), render.ListedHosts), "none"))
	}
	aboutOthers := func(d config.Diagnostic) bool { return d.Job != c.Job && d.More == 0 }
	_ = slices.DeleteFunc(diags.Warnings(), aboutOthers).Render(c.Stderr)

	needsAccount := !job.InContainer() && (job.User != nil || job.Group != nil)
	lacksAccount := needsAccount && job.RunAs == nil // enabled: false hides the DisabledReason
	switch {
	case job.Approval:
		return nil, nil, base.Failf("%s is an approval and has no command", c.Job)
	case job.DisabledReason != "" || lacksAccount:
		return nil, nil, base.Failf("%s cannot run here: %s", c.Job, cmp.Or(job.DisabledReason, "its user or group is missing"))
	}
	return cfg, job, nil
}

// trial describes the run.
func (c *jobTry) trial(cfg *config.Config, job *jobspec.Job) scheduler.Trial {
	t := scheduler.Trial{Job: job, Firing: c.firing(job).UTC(), Parameters: c.set, Sources: os.Environ(), Stdout: c.Stdout, Stderr: c.Stderr}
	hasFirings := job.Schedule.Timed() || len(job.After) > 0
	if t.Firing.IsZero() && hasFirings {
		t.Firing = c.Now().UTC().Truncate(time.Second)
	}
	if cfg.Cluster != nil {
		t.Node = cfg.Cluster.NodeName
	} else {
		t.Node, _ = os.Hostname() // the job can run without a name
	}
	if c.inherit || runtime.GOOS == "windows" { // Windows programs do not start without the system's variables
		t.Environ = os.Environ()
	} else {
		t.Environ = []string{servicePath}
		t.Dir = render.If(c.readsServiceFiles(), "/")
	}
	return t
}

// readsServiceFiles reports whether the configuration includes a default directory, which belongs to the service.
func (c *jobTry) readsServiceFiles() bool {
	return slices.ContainsFunc(c.source.ConfigDirs, func(dir string) bool {
		absolute, _ := filepath.Abs(dir) // The directory has been read.
		return slices.Contains(c.ConfigDirs, absolute)
	})
}

// firing returns the time that -at names, or the zero time without that option. A trial accepts any time, so a date
// is not an error if the job has several firings on that day, or none.
func (c *jobTry) firing(job *jobspec.Job) time.Time {
	if !c.at.IsDate {
		return c.at.Time
	}
	d := lookup.Day{Date: *c.at, Zone: job.Location, Job: job.Name}
	atMidnight := job.Schedule.Next(c.at.Add(-time.Second), d.Zone)
	first := job.Schedule.Next(c.at.Exclusive(d.Zone), d.Zone)
	switch {
	case atMidnight.Equal(c.at.Time) && d.Contains(atMidnight):
		return atMidnight
	case d.Contains(first):
		return first
	}
	return c.at.First(d.Zone)
}

func (c *jobTry) printEnvironment(ctx context.Context, trial scheduler.Trial) error {
	variables, err := trial.Environment(ctx)
	for _, v := range variables {
		c.Printf("%s\n", render.EscapeControls(v))
	}
	return err
}

// printVerdict says how the run has ended, and what an agent would do next.
func (c *jobTry) printVerdict(finished scheduler.Event, reports []report.Preview) {
	record := finished.Run
	cause, notes := record.Explain()
	took := render.Seconds(new(record.FinishedAt.Sub(record.StartedAt).Seconds()))
	outcome, repeats := record.Outcome, render.LabelledLines("Would retry", retriesText(finished.Job, record))
	sends := cmp.Or(strings.Join(lists.Map(reports, previewText), "\n"), "no report")
	if record.Code == history.NotReady {
		outcome, repeats = history.NotYet, render.LabelledLines("Would poll", pollText(finished.Job.Poll))
		sends = render.If(len(reports) > 0, "nothing now; after the last poll:\n") + sends
	}
	rows := slices.Concat(
		render.LabelledLines("Result", view.ExitText(string(outcome), record.ExitCode)+", took "+took),
		render.LabelledLines("Reason", cause),
		render.LabelledLines("Notes", strings.Join(notes, "\n")),
		render.LabelledLines("Wrote", writtenText(finished.Job, record)),
		repeats,
		render.LabelledLines("Would send", sends),
	)
	c.Notef("")
	render.Pairs(c.Stderr, rows)
}

// writtenText lists the values that a run has written, one per line.
func writtenText(job *jobspec.Job, record *history.Run) string {
	if !job.IsSource && strings.Contains(job.Command.Line, valuefile.Variable) {
		return "nothing is kept, because no step names this job in from"
	}
	written := record.RecordedValues().Output
	return strings.Join(lists.Map(slices.Sorted(maps.Keys(written)), func(name string) string { return name + "=" + written[name] }), "\n")
}

// pollText explains the outcome not-yet.
func pollText(p *jobspec.Poll) string {
	return fmt.Sprintf(`every %s for up to %s: "not yet" is a failure only in the last poll`, timetext.FormatDuration(p.Every), timetext.FormatDuration(p.For))
}

// retriesText says how often an agent would repeat a scheduled run that ends like this one; "" for never.
func retriesText(job *jobspec.Job, record *history.Run) string {
	finalExit := record.ExitCode != nil && job.IsFinalExit(*record.ExitCode)
	switch {
	case record.Outcome != history.Failure, finalExit, job.Retry.Maximum == 0, job.Poll != nil:
		return ""
	case job.Retry.Maximum < 0:
		return "without a limit; only onFailure is sent between attempts"
	}
	return "up to " + render.Count(job.Retry.Maximum, "time") + "; only onFailure is sent between attempts"
}

func previewText(p report.Preview) string {
	condition := render.If(p.Hook == report.OnProblem, " (if the failure lasts)")
	condition = render.If(p.Route != "", ", route "+p.Route) + condition
	return string(p.Hook) + condition + ": " + p.Reporter + render.Prefixed(", which would fail: ", p.Problem)
}
