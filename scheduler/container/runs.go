package container

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/run/cgroup"
	"github.com/yacron2/yacron2/scheduler/valuefile"
)

const (
	// stateDir is the directory of the state files, within the data directory. Each file is named after its run.
	stateDir = "containers"

	// closeWait is how long the removal of a container may delay the exit of the agent.
	closeWait = 3 * time.Second
	// cleanAgain is the pause after an attempt to clean up has failed.
	cleanAgain = 10 * time.Second
)

// Runs manages the runs in containers of one agent. It contacts no engine as long as it has no run.
type Runs struct {
	dataDir string // "" if the agent has none
	ctx     context.Context
	cancel  context.CancelFunc
	closing chan struct{}
	once    sync.Once
	workers sync.WaitGroup
}

// NewRuns returns the Runs for a data directory. If dataDir is "", runs do not survive a crash.
func NewRuns(dataDir string) *Runs {
	ctx, cancel := context.WithCancel(context.Background())
	return &Runs{dataDir: dataDir, ctx: ctx, cancel: cancel, closing: make(chan struct{})}
}

// Unfinished returns the IDs of the runs that an earlier agent has left in a data directory. Their work may still be running,
// even if their helpers have died.
func Unfinished(dataDir string) (ids []string) {
	if dataDir == "" {
		return nil
	}
	entries, _ := os.ReadDir(filepath.Join(dataDir, stateDir)) // The first run creates the directory.
	for _, entry := range entries {
		id, _, _ := strings.Cut(entry.Name(), partSeparator)
		ids = append(ids, id)
	}
	return slices.Compact(ids)
}

func (rs *Runs) fileOf(id string) stateFile {
	if rs.dataDir == "" {
		return stateFile(filepath.Join(os.TempDir(), "yacron2-container-"+id))
	}
	return stateFile(filepath.Join(rs.dataDir, stateDir, id))
}

// nameOf returns the name of the state file of one part of a run.
func nameOf(id string, part history.Part) string {
	if part == history.CommandPart {
		return id
	}
	return id + partSeparator + string(part)
}

const partSeparator = "."

// Attempt describes a run that is about to start.
type Attempt struct {
	ID     string
	Part   history.Part
	Job    *jobspec.Job
	Files  *jobfiles.Copy // nil unless the job has files
	Values string         // the file for values that later steps read, or ""
}

// Prepare changes spec so that it starts the helper instead of the job's command. spec.Env must have the job's own variables. If
// the run cannot start, Prepare sets spec.Refusal and returns nil.
func (rs *Runs) Prepare(a Attempt, spec *run.Spec) *Run {
	job := a.Job
	argv, supervisor := commandOf(job)
	q := request{
		RunID: a.ID, Job: job.Name, StartedAt: time.Now(), Container: job.Container, User: userOf(job), Dir: job.WorkingDirectory,
		Image: job.Image, Network: job.Network, Volumes: job.Volumes, Memory: job.MemoryLimit, CPU: job.CPULimit,
		Supervisor: supervisor, Values: a.Values,
	}
	if a.Files != nil {
		q.Files = a.Files.Path(".")
	}
	file := rs.fileOf(nameOf(a.ID, a.Part))
	_ = os.MkdirAll(filepath.Dir(string(file)), 0o700) // If this fails, so does the next step.
	if err := file.create(q); err != nil {
		spec.Refusal = fmt.Sprint("the run cannot be recorded for the next agent: ", err)
		return nil
	}

	r := newRun(file, q.StartedAt)
	spec.Argv = append([]string{ownProgram, helperFlag, string(file)}, argv...)
	spec.Env = helperEnvironment(a.ID, spec.Env)
	spec.Dir = ""
	r.Attach(spec)
	return r
}

// Attach makes the run of spec last until the engine confirms the end of the work. The helper gets no limits of its own.
func (r *Run) Attach(spec *run.Spec) { spec.Remote, spec.Limits = r, cgroup.Limits{} }

// Paths returns the variables that name the job's files and its file for values, as the container sees them.
func Paths(job *jobspec.Job) []string {
	values := "/dev/null"
	if job.IsSource {
		values = valuesPath
	}
	variables := []string{valuefile.Variable + "=" + values}
	if job.Files != nil {
		variables = append(variables, jobfiles.Variable+"="+path.Join(filesDir, job.Files.Dir))
	}
	return variables
}

// helperEnvironment returns the agent's variables, which say how to reach the engine, together with the job's variables.
func helperEnvironment(id string, variables []string) []string {
	env := slices.DeleteFunc(os.Environ(), func(pair string) bool { return strings.HasPrefix(pair, "YACRON2_") })
	env = append(env, run.IDVariable+"="+id)
	for _, pair := range variables {
		env = append(env, jobPrefix+pair)
	}
	return env
}

// userOf returns USER or USER:GROUP, or "" for the container's default.
func userOf(job *jobspec.Job) string {
	var parts []string
	for _, id := range []*jobspec.Identity{job.User, job.Group} {
		switch {
		case id == nil:
		case id.IsID:
			parts = append(parts, strconv.FormatUint(uint64(id.ID), 10))
		default:
			parts = append(parts, id.Name)
		}
	}
	return strings.Join(parts, ":")
}

// Find returns the part of a run that an earlier agent has started for a job, or nil if that part is not in a container.
func (rs *Runs) Find(id string, part history.Part, job *jobspec.Job) *Run {
	if rs.dataDir == "" && !job.InContainer() { // Anyone can create a file in the temporary directory.
		return nil
	}
	file := rs.fileOf(nameOf(id, part))
	s, err := file.read()
	if os.IsNotExist(err) {
		return nil
	}
	return newRun(file, s.Request.StartedAt)
}

// Release removes the container and the state file of a run that has been recorded. It first kills any work that was given up.
// It works in the background until it succeeds, or until Close leaves the rest to the next agent.
func (rs *Runs) Release(id string) {
	rs.workers.Go(func() {
		for _, part := range []history.Part{history.ConditionPart, history.CommandPart, history.CleanupPart} {
			for cleanUp(rs.ctx, rs.fileOf(nameOf(id, part))) != nil {
				select {
				case <-rs.closing:
					return
				case <-time.After(cleanAgain):
				}
			}
		}
	})
}

// ReleaseOthers calls Release for the runs of earlier agents, except for the runs that are still in progress.
func (rs *Runs) ReleaseOthers(inProgress []string) {
	for _, id := range Unfinished(rs.dataDir) {
		if !slices.Contains(inProgress, id) {
			rs.Release(id)
		}
	}
}

// Close waits up to closeWait for the work of Release, and then ends it. It is idempotent.
func (rs *Runs) Close() {
	rs.once.Do(func() { close(rs.closing) })
	defer rs.cancel()
	defer time.AfterFunc(closeWait, rs.cancel).Stop()
	rs.workers.Wait()
}

// cleanUp is one attempt of Release.
func cleanUp(ctx context.Context, file stateFile) error {
	s, err := file.read()
	if os.IsNotExist(err) {
		return nil
	}
	if err != nil {
		return err
	}
	mayStillRun := s.Exec != nil && (s.Result == nil || s.GivenUp)
	hasContainer := s.Request.Image != "" && s.Host != ""
	if mayStillRun || hasContainer {
		if err := removeWork(ctx, work{state: s}); err != nil {
			return err
		}
	}
	return os.Remove(string(file))
}

func removeWork(ctx context.Context, w work) (err error) {
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	if w.engine, err = connect(ctx, w.Host); err != nil {
		return err
	}
	defer w.engine.Close()
	if w.Exec == nil {
		return w.removeContainer(ctx)
	}
	for {
		found, err := w.signalExec(ctx, sigKill, nil)
		if err != nil || len(found.pids) == 0 {
			return err
		}
		if err := timing.Sleep(ctx, pollMax); err != nil {
			return err
		}
	}
}
