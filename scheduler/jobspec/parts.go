package jobspec

import (
	"time"

	"github.com/yacron2/yacron2/internal/shelltext"
	"github.com/yacron2/yacron2/scheduler/history"
)

// CleanupTimeout is the time limit of a cleanup.
const CleanupTimeout = 5 * time.Minute

// ResultVariable tells a cleanup how the command has ended.
const ResultVariable = "YACRON2_RESULT"

// HasCondition reports whether the job has the key if.
func (j *Job) HasCondition() bool { return j.Condition.Line != "" }

// HasCleanup reports whether the job has the key finally.
func (j *Job) HasCleanup() bool { return j.Cleanup.Line != "" }

// ForPart returns a job whose command is the given part of j.
func (j *Job) ForPart(part history.Part) *Job {
	if part == history.CommandPart {
		return j
	}
	other := *j
	other.Command, other.Script = j.Condition, nil
	if part == history.CleanupPart {
		other.Command, other.ExecutionTimeout = j.Cleanup, CleanupTimeout
	}
	return &other
}

// CommandSecrets returns the Command.Secrets of all parts of the job.
func (j *Job) CommandSecrets() []string {
	secrets := j.Command.Secrets()
	if j.HasCondition() || j.HasCleanup() {
		secrets = append(secrets, Command{Line: j.Condition.Line + "\n" + j.Cleanup.Line}.Secrets()...)
	}
	return secrets
}

// StoredCleanup is what a later agent needs to run a cleanup, apart from the job's variables and files. Its JSON form is stored.
type StoredCleanup struct {
	Line             string            `json:"line"`
	Options          shelltext.Options `json:"options"`
	Shell            string            `json:"shell,omitempty"`
	WorkingDirectory string            `json:"dir,omitempty"`
	Container        string            `json:"container,omitempty"`
	User             *Identity         `json:"user,omitempty"`
	Group            *Identity         `json:"group,omitempty"`
	RunAs            *RunAs            `json:"run_as,omitempty"`
	WithheldEnv      []string          `json:"withheld"` // An empty list differs from nil.
}

// StoredCleanup describes the job's cleanup.
func (j *Job) StoredCleanup() StoredCleanup {
	return StoredCleanup{j.Cleanup.Line, j.Cleanup.Options, j.Shell, j.WorkingDirectory, j.Container, j.User, j.Group, j.RunAs, j.WithheldEnv}
}

// WithCleanup returns a copy of the job that runs a stored cleanup.
func (j *Job) WithCleanup(c StoredCleanup) *Job {
	other := *j
	other.Cleanup = Command{Line: c.Line, Options: c.Options}
	other.Shell, other.WorkingDirectory = c.Shell, c.WorkingDirectory
	other.Container, other.Image = c.Container, ""
	other.User, other.Group, other.RunAs, other.WithheldEnv = c.User, c.Group, c.RunAs, c.WithheldEnv
	return &other
}
