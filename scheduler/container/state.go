package container

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"time"
)

// state is what is known about a run. Later versions read its JSON form. It contains no secrets.
type state struct {
	// The agent writes Request before it starts the helper.
	Request request `json:"request,omitzero"`

	// The helper writes these fields.
	Host    string     `json:"host,omitempty"`    // the address of the engine
	Waiting string     `json:"waiting,omitempty"` // what the helper does until the work begins
	Begun   bool       `json:"begun,omitempty"`   // written before the work can begin
	Exec    *execution `json:"exec,omitempty"`    // written with Begun, unless the run has an image
	Refusal string     `json:"refusal,omitempty"` // why the work has not begun

	// The agent writes these fields.
	Signalled bool `json:"signalled,omitempty"` // written before the first signal
	GivenUp   bool `json:"given_up,omitempty"`  // the run has ended without a confirmation

	// The party that first sees the end of the work writes Result.
	Result *result `json:"result,omitempty"`
}

// request describes a run, except for its command and its variables.
type request struct {
	RunID     string    `json:"run"`
	Job       string    `json:"job"`
	StartedAt time.Time `json:"started"`
	Container string    `json:"container,omitempty"`
	User      string    `json:"user,omitempty"`
	Dir       string    `json:"dir,omitempty"`

	// The remaining fields apply only with Image.
	Image      string   `json:"image,omitempty"`
	Network    string   `json:"network,omitempty"`
	Volumes    []string `json:"volumes,omitempty"`
	Memory     int64    `json:"memory,omitempty"`
	CPU        float64  `json:"cpu,omitempty"`
	Supervisor string   `json:"supervisor,omitempty"` // the shell that runs superviseScript, or ""
	Files      string   `json:"files,omitempty"`      // the agent's copy of the job's files, or ""
	Values     string   `json:"values,omitempty"`     // the agent's file for values that later steps read, or ""
}

// result describes how the first process of the work has ended.
type result struct {
	Code        int       `json:"code"` // may be run.ExitUnknown
	At          time.Time `json:"at"`
	Cause       string    `json:"cause,omitempty"` // see run.Result.Cause
	OutOfMemory bool      `json:"out_of_memory,omitempty"`
	NeverBegan  bool      `json:"never_began,omitempty"`
	WholeOutput bool      `json:"whole_output,omitempty"` // the helper has copied the output up to its end
}

// stateFile is the path of a file in which each line sets some fields of a state. Lines are only appended, so the helper and the
// agent need no lock.
type stateFile string

func (f stateFile) create(r request) error { return f.write(os.O_CREATE|os.O_EXCL, state{Request: r}) }

func (f stateFile) add(fields state) error { return f.write(0, fields) }

func (f stateFile) write(flags int, fields state) error {
	line, _ := json.Marshal(fields) // Encoding times, numbers and text cannot fail.
	file, err := os.OpenFile(string(f), os.O_WRONLY|os.O_APPEND|flags, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(append([]byte("\n"), line...)) // The newline ends a line that a full disk has cut off.
	return errors.Join(err, file.Close())
}

// sync makes the file survive a power failure.
func (f stateFile) sync() error {
	file, err := os.OpenFile(string(f), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

func (f stateFile) read() (s state, err error) {
	text, err := os.ReadFile(string(f))
	for line := range bytes.Lines(text) {
		_ = json.Unmarshal(line, &s) // An incomplete line sets nothing.
	}
	return s, err
}
