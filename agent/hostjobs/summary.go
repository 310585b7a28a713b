// Package hostjobs makes a host's own jobs (its Local jobs and crontab entries) visible to the other nodes.
//
// The host's [Publisher] writes an annotation for each job into the history, which all backends share. Other nodes
// read the annotations with [Find], so they need no connection to the host, and it may be down. The annotations contain
// no commands or environment variables, and never affect whether a job starts.
//
// In the same way, a [SelfReporter] shows the problems that only the host can see.
package hostjobs

import (
	"encoding/json"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/clip"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// summaryKind is the history.Annotation.Kind of a summary. An annotation without data says that the host no longer has
// the job.
const summaryKind = history.HostJobKind

// UnknownSchedule is the ScheduleText of a job of which only runs are known.
const UnknownSchedule = "unknown"

// maxDescription is in bytes. A lease store does not share large annotations.
const maxDescription = 300

// Summary is what other nodes learn about a job. Its JSON form is stored.
type Summary struct {
	Text     string         `json:"text"`     // the schedule as configured
	Schedule schedule.Saved `json:"schedule"` // without the excepted dates, which are too large
	// Resumes is the next firing, if excepted dates come before it or have moved it.
	Resumes time.Time     `json:"resumes,omitzero"`
	Zone    string        `json:"zone,omitempty"`
	Delay   time.Duration `json:"delay,omitempty"`

	Description   string                    `json:"description,omitempty"`
	Labels        map[string]string         `json:"labels,omitempty"`
	RenamedFrom   string                    `json:"renamed_from,omitempty"`
	After         []string                  `json:"after,omitempty"`
	Concurrency   jobspec.ConcurrencyPolicy `json:"concurrency"`
	Disabled      bool                      `json:"disabled,omitempty"`
	Chained       bool                      `json:"chained,omitempty"`
	Approval      bool                      `json:"approval,omitempty"`
	Crontab       bool                      `json:"crontab,omitempty"`
	NewestOnly    bool                      `json:"newest_only,omitempty"` // see jobspec.Job.OnlyNewestFiringMatters
	CaptureStdout bool                      `json:"stdout,omitempty"`
	KeepStdout    bool                      `json:"keep_stdout,omitempty"`
	CaptureStderr bool                      `json:"stderr,omitempty"`

	MaxFailures int `json:"max_failures,omitempty"` // sla.maxConsecutiveFailures

	// These complete health.Definition.
	Timeout time.Duration `json:"timeout,omitempty"`
	SLA     jobspec.SLA   `json:"sla,omitzero"`
	Retry   jobspec.Retry `json:"retry,omitzero"` // zero for a job without retries
	Sensor  bool          `json:"sensor,omitempty"`
	Poll    *jobspec.Poll `json:"poll,omitempty"`
	AllDone bool          `json:"all_done,omitempty"`
	Exempt  bool          `json:"exempt,omitempty"` // the job matches the host's health.except

	AlertAfter    time.Duration `json:"alert_after,omitempty"`
	OwnAlertAfter bool          `json:"own_alert_after,omitempty"`

	Reported jobspec.Reported `json:"reported,omitzero"`

	// These are as in scheduler.JobStatus. The other records do not show them.
	history.Lineage
	Late     []string            `json:"late,omitempty"`
	Blocked  bool                `json:"blocked,omitempty"`
	Awaiting []scheduler.Awaited `json:"awaiting,omitempty"` // only the oldest
}

func summaryOf(status scheduler.JobStatus, now time.Time) Summary {
	j := status.Job
	plain := j.Schedule.Plain()
	s := Summary{
		Text: j.ScheduleText, Schedule: plain.Save(), Zone: j.Timezone, Delay: status.Delay,
		Description: j.Description, Labels: j.Labels, RenamedFrom: j.RenamedFrom, After: j.After, Concurrency: j.ConcurrencyPolicy, Disabled: !j.Enabled,
		Chained: status.Chained, Approval: j.Approval, Crontab: j.Crontab != nil, NewestOnly: j.OnlyNewestFiringMatters(),
		CaptureStdout: j.CaptureStdout, CaptureStderr: j.CaptureStderr, KeepStdout: j.KeepStdout,
		Lineage: status.Lineage, Late: status.Late, Blocked: status.Blocked, Awaiting: status.Awaiting[:min(1, len(status.Awaiting))],
		Timeout: j.ExecutionTimeout, SLA: j.SLA, Sensor: j.Sensor, Poll: j.Poll, AllDone: j.TriggerRule == jobspec.AllDone, Exempt: status.ExemptOnHost,
	}
	if j.Retry.Maximum != 0 {
		s.Retry = j.Retry
	}
	s.Reported = j.Reported
	s.AlertAfter, s.OwnAlertAfter = j.AlertAfter, j.OwnAlertAfter
	s.MaxFailures = j.SLA.MaxConsecutiveFailures
	s.Description = clip.Text(s.Description, maxDescription, " …")
	from := now.Add(-s.Delay)
	if next := j.Schedule.Next(from, j.Location); !next.Equal(plain.Next(from, j.Location)) {
		s.Resumes = next
	}
	return s
}

// Find describes the job of a host, as far as the history knows it. It reports whether the host has the job.
func Find(host history.Host, name string, now time.Time) (scheduler.JobStatus, bool) {
	return Finder{}.Find(host, name, now)
}

// Finder is for finding the jobs of many hosts. Most hosts of a fleet have the same jobs, so it decodes equal summaries only
// once. It keeps them all, and is not safe for concurrent use.
type Finder map[summaryKey]*decodedSummary

type summaryKey struct{ job, data string }

type decodedSummary struct {
	Summary
	definition *jobspec.Job
}

// decode returns nil if an annotation's data is not valid. If the job has no annotation, found is false.
func (f Finder) decode(job string, data []byte, found bool) *decodedSummary {
	s := Summary{Text: UnknownSchedule, CaptureStdout: true, CaptureStderr: true}
	if !found {
		return &decodedSummary{s, s.job(job)}
	}
	if known := f[summaryKey{job, string(data)}]; known != nil {
		return known
	}
	if json.Unmarshal(data, &s) != nil {
		return nil
	}
	decoded := &decodedSummary{s, s.job(job)}
	f[summaryKey{job, string(data)}] = decoded
	return decoded
}

// Find is like the function [Find].
func (f Finder) Find(host history.Host, name string, now time.Time) (scheduler.JobStatus, bool) {
	annotation, _, found := host.Current(summaryKind, name)
	if !found { // a lease store may have dropped the annotation before this node has read it
		last := host.ClusterRuns(name, 1)
		if len(last) == 0 || !last[0].HostJob {
			return scheduler.JobStatus{}, false
		}
	}
	s := f.decode(name, annotation.Data, found)
	if s == nil {
		return scheduler.JobStatus{}, false
	}
	job := new(*s.definition)
	status := scheduler.JobStatus{
		Job: job, Host: host.Node(), Delay: s.Delay, Chained: s.Chained, Late: s.Late, Blocked: s.Blocked, Awaiting: s.Awaiting,
		ExemptOnHost: s.Exempt, Lineage: s.bounded(),
	}
	if len(s.After) == 0 {
		status.NextAt = s.Resumes
		if from := now.Add(-s.Delay); !s.Resumes.After(from) {
			status.NextAt = job.Schedule.Next(from, job.Location)
		}
	}
	return status, true
}

// LabelsOf returns the labels of a host's own job, and reports whether the host has published such a job. It is much
// faster than Find.
func LabelsOf(host history.Host, name string) (map[string]string, bool) {
	var s struct {
		Labels map[string]string `json:"labels"`
	}
	annotation, _, found := host.Current(summaryKind, name)
	if !found || json.Unmarshal(annotation.Data, &s) != nil {
		return nil, false
	}
	if jobset.CheckLabels(s.Labels) != nil {
		return nil, true
	}
	return s.Labels, true
}

// maxFormerNames bounds the work that a summary from a confined worker can cause.
const maxFormerNames = 16

func (s Summary) bounded() history.Lineage {
	l := history.Lineage{FormerNames: s.FormerNames[:min(len(s.FormerNames), maxFormerNames)], SharedNames: s.SharedNames}
	l.EntryIDs, l.EntryNames = s.EntryIDs[:min(len(s.EntryIDs), maxFormerNames)], s.EntryNames[:min(len(s.EntryNames), maxFormerNames)]
	if election.Printable(s.FirstName, history.MaxName) {
		l.FirstName = s.FirstName
	}
	return l
}

// job returns a job that can be shown, but not run. It has no firings if this node cannot compute them.
func (s Summary) job(name string) *jobspec.Job {
	j := &jobspec.Job{
		Name: name, Local: true, ClusterPolicy: election.EveryNode, Enabled: !s.Disabled, Description: s.Description,
		ScheduleText: s.Text, Timezone: s.Zone, UTC: s.Zone == "UTC", After: s.After, Approval: s.Approval,
		ConcurrencyPolicy: s.Concurrency, CaptureStdout: s.CaptureStdout, CaptureStderr: s.CaptureStderr, KeepStdout: s.KeepStdout,
		ExecutionTimeout: s.Timeout, SLA: s.SLA, Retry: s.Retry, Sensor: s.Sensor, Poll: s.Poll, Reported: s.Reported,
		AlertAfter: s.AlertAfter, OwnAlertAfter: s.OwnAlertAfter,
	}
	if election.Printable(s.RenamedFrom, history.MaxName) {
		j.RenamedFrom = s.RenamedFrom
	}
	if jobset.CheckLabels(s.Labels) == nil {
		j.Labels = s.Labels
	}
	if s.AllDone {
		j.TriggerRule = jobspec.AllDone
	}
	j.SLA.MaxConsecutiveFailures = s.MaxFailures
	if s.NewestOnly {
		j.OnMissed = jobspec.MissedRunOnce
	}
	if s.Crontab {
		j.Crontab = &jobspec.Crontab{}
	}
	var badZone, badSchedule error
	j.Location = time.Local // the best guess for a zone without a name
	if s.Zone != "" {
		j.Location, badZone = time.LoadLocation(s.Zone)
	}
	j.Schedule, badSchedule = s.Schedule.Restore()
	if badZone != nil || badSchedule != nil {
		j.Location = time.UTC
		j.Schedule, _ = schedule.Parse("manual", schedule.DayMatchAnd) // a valid constant
	}
	return j
}
