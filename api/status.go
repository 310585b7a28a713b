package api

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// The states of a job in GET /status.
const (
	StatusRunning   = "running"
	StatusDisabled  = "disabled"
	StatusScheduled = "scheduled"
)

// rebootText is shown instead of the next firing time for an @reboot job.
const rebootText = "@reboot"

// JobStatus is one entry of GET /status.
type JobStatus struct {
	Job    string
	Status string // running, disabled or scheduled
	// PIDs lists the started processes. It is encoded only while the job is running.
	PIDs []int
	// Reboot marks an @reboot job, which has no next firing. The JSON field scheduled_in is then the string
	// "@reboot".
	Reboot bool
	// ScheduledIn is the time to the next firing in seconds, or nil if there is none. It is encoded only if
	// Status is scheduled.
	ScheduledIn *float64
	// Paused is set while the job is paused. The next firing may fall during or after the pause.
	Paused *Pause
}

// String returns the line of the text form: the job's name and state.
func (s JobStatus) String() string {
	state := s.Status
	switch {
	case s.Status == StatusRunning:
		pids := make([]string, len(s.PIDs))
		for i, pid := range s.PIDs {
			pids[i] = strconv.Itoa(pid)
		}
		state += " (pid: " + strings.Join(pids, ", ") + ")"
	case s.Status != StatusScheduled:
	case s.Reboot:
		state += " (" + rebootText + ")"
	case s.ScheduledIn == nil:
		state += " (never fires)"
	default:
		state += " (" + In(*s.ScheduledIn) + ")"
	}
	if s.Paused != nil && s.Paused.Until.IsZero() {
		state += ", paused until it is resumed"
	} else if s.Paused != nil {
		state += ", paused until " + s.Paused.Until.UTC().Format(time.RFC3339)
	}
	return s.Job + ": " + state
}

// In formats seconds as a relative time: "in 14 seconds". It truncates, and treats negative values as
// zero.
func In(seconds float64) string {
	value, unit := max(seconds, 0), "second"
	switch {
	case seconds >= 48*3600:
		value, unit = seconds/86400, "day"
	case seconds >= 120*60:
		value, unit = seconds/3600, "hour"
	case seconds >= 120:
		value, unit = seconds/60, "minute"
	}
	if value >= 2 {
		unit += "s"
	}
	return fmt.Sprintf("in %d %s", int64(value), unit)
}

// jobStatusWire is the JSON form of JobStatus. Which keys are present depends on the job's state.
type jobStatusWire struct {
	Job         string          `json:"job"`
	Status      string          `json:"status"`
	PID         []int           `json:"pid,omitzero"`
	ScheduledIn json.RawMessage `json:"scheduled_in,omitempty"`
	Paused      *Pause          `json:"paused,omitempty"`
}

// MarshalJSON implements json.Marshaler.
func (s JobStatus) MarshalJSON() ([]byte, error) {
	w := jobStatusWire{Job: s.Job, Status: s.Status, Paused: s.Paused}
	switch {
	case s.Status == StatusRunning:
		w.PID = orEmpty(s.PIDs)
	case s.Status != StatusScheduled:
	case s.Reboot:
		w.ScheduledIn = json.RawMessage(`"` + rebootText + `"`)
	default:
		in, err := json.Marshal(s.ScheduledIn)
		if err != nil {
			return nil, err
		}
		w.ScheduledIn = in
	}
	return encode(w)
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *JobStatus) UnmarshalJSON(data []byte) error {
	var w jobStatusWire
	if err := json.Unmarshal(data, &w); err != nil {
		return err
	}
	*s = JobStatus{Job: w.Job, Status: w.Status, PIDs: w.PID, Paused: w.Paused}
	switch {
	case len(w.ScheduledIn) == 0:
	case string(w.ScheduledIn) == `"`+rebootText+`"`:
		s.Reboot = true
	default:
		if err := json.Unmarshal(w.ScheduledIn, &s.ScheduledIn); err != nil {
			return fmt.Errorf("scheduled_in of job %q: %w", w.Job, err)
		}
	}
	return nil
}

// StatusText returns the text form of GET /status: one line per job, without a final
// newline.
func StatusText(jobs []JobStatus) string {
	lines := make([]string, len(jobs))
	for i, job := range jobs {
		lines[i] = job.String()
	}
	return strings.Join(lines, "\n")
}
