package jobspec

import (
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/run"
)

// EnvVar is one environment variable set on top of the agent's environment.
type EnvVar struct {
	Key, Value string
	// If FromFile is set, each start reads the value from that file.
	FromFile string `json:",omitempty"`
	// MissingSource is set if the agent lacks the variable that fromEnvVar names, so that the job
	// cannot start. It holds the name of that variable.
	MissingSource string  `json:",omitempty"`
	Secrecy       Secrecy `json:",omitempty"`
}

// AgentVariables are the variables that the agent sets for a run, after the job's own variables.
var AgentVariables = []string{
	"YACRON2_JOB_NAME", "YACRON2_NODE", "YACRON2_RUN_ID", "YACRON2_FIRING", "YACRON2_DATE", "YACRON2_OUTPUT",
	"YACRON2_ATTEMPT", "YACRON2_FENCING_TOKEN", "YACRON2_FILES",
}

var variableName = lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_]*$`)

// IsVariableName reports whether a name is a portable name of a shell variable.
func IsVariableName(name string) bool { return variableName().MatchString(name) }

// Secrecy says whether the value of a variable is a secret.
type Secrecy uint8

// The values of Secrecy.
const (
	SecretByName Secrecy = iota // Package sensitive decides.
	SecretAlways
	SecretNever
	// SecretBySource is a guess, made because the value is read into a variable whose name suggests a secret.
	SecretBySource
)

// Secrets returns the parts of the variable's value that must not be shown.
func (v EnvVar) Secrets() []string {
	switch v.Secrecy {
	case SecretNever:
		return nil
	case SecretAlways, SecretBySource:
		return append(sensitive.Passwords(v.Value), v.Value)
	}
	return sensitive.Parts(v.Key, v.Value)
}

// Masked returns the Secrets that are replaced in output. A declared secret is masked at any
// length. A value that is only guessed to be a secret is masked only if it is long enough, so that
// ordinary words are not hidden, or if it is the password in a URL.
func (v EnvVar) Masked() []string {
	if v.Secrecy == SecretNever {
		return nil
	}
	masked := run.LongEnoughToMask(v.Secrets())
	if v.Secrecy == SecretAlways && v.Value != "" && run.TooShortToMask(v.Value) {
		masked = append(masked, v.Value)
	}
	for _, password := range sensitive.URLPasswords(v.Value) {
		if run.TooShortToMask(password) {
			masked = append(masked, run.WithinURL(password))
		}
	}
	return masked
}

// SecretNames returns the names of the NAME=value pairs that have a secret, judging by their name and value alone.
func SecretNames(environ []string) (names []string) {
	for _, pair := range environ {
		if name, value, _ := strings.Cut(pair, "="); len(sensitive.Parts(name, value)) > 0 {
			names = append(names, name)
		}
	}
	return names
}

// SetsVariable reports whether the configuration of the job gives a value to a variable.
func (j *Job) SetsVariable(name string) bool {
	return slices.ContainsFunc(j.Environment, func(v EnvVar) bool { return v.Key == name })
}

// WithheldHint says what to do if a command requires a variable that is withheld from its job.
func WithheldHint(name string) string {
	return "add " + name + ": {fromEnvVar: " + name + "} to environment, or write ${" + name + "-} if the command does not need the agent's value"
}

// SkippedText says that the command requires one of the job's SkippedVariables.
func (j *Job) SkippedText(name string) string {
	return "the command reads " + name + ", whose line in env_file " + j.EnvFile + " is skipped"
}

// SkippedHint says what to do if a command requires one of the SkippedVariables of its job.
func SkippedHint(name string) string {
	return "give " + name + " a literal value in that file or in environment, or write ${" + name + "-} if the command does not need the value"
}

// MissingValue returns why a run cannot start if the variable has a MissingSource, and otherwise "".
func (v EnvVar) MissingValue() string {
	if v.MissingSource == "" {
		return ""
	}
	return "variable " + v.Key + ": " + v.MissingSource + " is not set in the agent's environment"
}

// ReadVariable reads a variable's value from a file. For unprivileged jobs, links are restricted, so that the
// job's user cannot read root's files by replacing the file with a link.
func (j *Job) ReadVariable(path string) (string, error) {
	open := safefile.OpenReadable
	unprivileged := j.RunAs != nil && j.RunAs.UID != nil && *j.RunAs.UID != 0
	if unprivileged {
		open = safefile.Open
	}
	text, err := readfile.Trusted(open, path, readfile.MaxCredential)
	if err != nil {
		return "", err
	}
	value := readfile.Value(text)
	if value == "" {
		return "", fmt.Errorf("file %s is empty", path)
	}
	return value, nil
}
