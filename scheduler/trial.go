package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/shelltext"
	"github.com/yacron2/yacron2/scheduler/container"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Trial is one attempt of a job outside of an agent. It is started and evaluated like any run, but is not
// recorded.
type Trial struct {
	Job        *jobspec.Job
	Firing     time.Time // Firing may be zero.
	Parameters map[string]string

	// The node name, environment and working directory that an agent would otherwise supply.
	Node    string
	Environ []string
	Dir     string

	// Sources are the variables that fromEnvVar has read from. Secrets in these variables are masked, as they
	// are in an agent's environment.
	Sources []string

	// Stdout and Stderr receive the job's output without a line prefix. Each is written by a single goroutine.
	Stdout, Stderr io.Writer
}

// Run runs the job until it ends or ctx cancels it, and returns a RunFinished event as if no retries were
// left. The error is a *jobspec.ParameterError.
func (t Trial) Run(ctx context.Context) (Event, error) {
	active, err := t.newActiveRun(ctx)
	if err != nil {
		return Event{}, err
	}
	active.parts, active.record.StartedAt = newRunParts(t.Job), time.Now()
	defer t.copyFiles(active)()
	runner := trialRunner{t, container.NewRuns("")}
	defer runner.containers.Close()
	if t.Job.InContainer() {
		defer runner.containers.Release(active.record.ID)
	}
	runner.startPart(active, active.part())
	end, _ := active.complete(runner) // No other agent takes over a trial.

	event := active.event(RunFinished, time.Now())
	event.Run, event.Result = end.record, &end.result
	event.Permanent = event.Run.Outcome == history.Failure
	event.Environ = active.reportedEnvironment(t.host())
	return event, nil
}

// trialRunner implements partRunner for a Trial.
type trialRunner struct {
	Trial
	containers *container.Runs
}

func (t trialRunner) startPart(active *activeRun, part history.Part) {
	if active.parts != nil {
		active.parts.Current = part
	}
	active.record.OutputFile = active.createValueFile(t.host())
	spec := t.spec(active)
	active.container = active.enterContainer(t.containers, &spec)
	active.process = trialProcess{run.Start(spec), t.Job}
}

func (trialRunner) awaitPart(active *activeRun) bool {
	defer context.AfterFunc(active.contextOfPart(), active.process.Cancel)()
	<-active.process.Done()
	return true
}

func (trialRunner) now() time.Time { return time.Now() }

// trialProcess hides the streams that only a trial captures.
type trialProcess struct {
	Process
	job *jobspec.Job
}

func (p trialProcess) Result() run.Result {
	result := p.Process.Result()
	if !p.job.CaptureStdout && !p.job.KeepStdout {
		result.Stdout = run.Stream{}
	}
	if !p.job.CaptureStderr {
		result.Stderr = run.Stream{}
	}
	return result
}

// Environment returns the variables that Run would give to the job, sorted and with *** for secrets.
func (t Trial) Environment(ctx context.Context) ([]string, error) {
	t.Job = new(*t.Job)
	t.Job.MaskSecrets = true                    // The setting maskSecrets: false applies only to the job's output.
	t.Job.Command.Options = shelltext.Options{} // The command does not see the variables that prepare its shell.
	active, err := t.newActiveRun(ctx)
	if err != nil {
		return nil, err
	}
	active.record.OutputFile = active.createValueFile(t.host())
	defer active.collectValues(nil)
	defer t.copyFiles(active)()
	spec := t.spec(active)
	if spec.Refusal != "" {
		return nil, errors.New(spec.Refusal)
	}
	secrets := spec.Secrets()
	var shown []string
	for _, pair := range spec.Environment() {
		shown = append(shown, maskedVariable(classifyVariable(t.Job, pair), secrets))
	}
	slices.Sort(shown)
	return shown, nil
}

// copyFiles gives the trial the copy of its files, and returns a function that removes the copy.
func (t Trial) copyFiles(active *activeRun) (remove func()) {
	copies := jobfiles.NewCopies(jobfiles.DefaultParents())
	active.acquireFiles(copies)
	return func() {
		active.releaseFiles()
		copies.Close()
		for _, kept := range copies.Kept() {
			_, _ = fmt.Fprintf(t.Stderr, "warning: the job has saved files beside its script, where later runs do not find them: %s\n"+
				"Make the job save them in a directory of its own, and delete %s.\n", strings.Join(kept.Files, ", "), kept.Dir)
		}
	}
}

func (t Trial) host() runHost {
	environ := withDirectory(inheritedEnvironment(t.Environ), t.Dir)
	return runHost{node: t.Node, environ: environ, stdout: t.Stdout, stderr: t.Stderr}
}

func (t Trial) newActiveRun(ctx context.Context) (*activeRun, error) {
	parameters, err := parameterValues(t.Job, t.Parameters, false)
	if err != nil {
		return nil, err
	}
	record := history.Run{ID: newRunID(time.Now()), Job: t.Job.Name, Node: t.Node, Trigger: string(TriggerManual), Firing: t.Firing, Attempt: 1}
	return &activeRun{job: t.Job, record: record, parameters: parameters, startedWith: t.Sources, ctx: ctx}, nil
}

// spec describes the process of the trial. It captures both streams, because programs behave
// differently on a terminal than under a service.
func (t Trial) spec(active *activeRun) run.Spec {
	spec := active.spec(t.host(), time.Now())
	spec.Dir = cmp.Or(spec.Dir, t.Dir)
	spec.CaptureStdout = true
	spec.CaptureStderr = true
	spec.StreamPrefix = ""
	spec.AwaitWrites = true // Nothing stores the output, so a slow reader must get all of it.
	return spec
}
