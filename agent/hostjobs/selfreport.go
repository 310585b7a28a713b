package hostjobs

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// reportKind is the history.Note.Kind of a health.SelfReport.
const reportKind = "self-report"

const (
	// reportEvery is how often a node examines itself.
	reportEvery = 5 * time.Second
	// rewordAfter limits the notes in which only a text or a time has changed.
	rewordAfter = time.Minute
	// repeatAfter is when unchanged findings are repeated, for the new nodes of a lease backend.
	repeatAfter = 5 * time.Minute
	// reportValid ends the findings of a node that has gone back to a version without these notes.
	reportValid = time.Hour
	// reportSize is in bytes. The Kubernetes backend shares no record above 3 KiB.
	reportSize = 2200
)

// SelfReporter keeps the note with this node's health.SelfReport up to date.
type SelfReporter struct {
	Node      func() string
	Clustered func() bool
	Report    func() health.SelfReport
	History   *history.DB
	Logger    hclog.Logger

	cancel context.CancelFunc
	loop   sync.WaitGroup
}

// Start begins the updates.
func (r *SelfReporter) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	r.loop.Go(func() {
		for timing.Sleep(ctx, reportEvery) == nil {
			if r.Clustered() {
				r.publish(time.Now())
			}
		}
	})
}

// Stop ends what Start has begun. The error is nil.
func (r *SelfReporter) Stop(context.Context) error {
	r.cancel()
	r.loop.Wait()
	return nil
}

func (r *SelfReporter) publish(now time.Time) {
	whole := r.Report()
	report := whole.Within(reportSize, r.Node())
	data, _ := json.Marshal(report) // it has only text, numbers and times
	before, note := newestReport(r.History.Host(r.Node()))
	var wait time.Duration
	switch {
	case report.Outline() != before.Outline(), !slices.Equal(report.Tags, before.Tags):
	case !bytes.Equal(data, note.Data):
		wait = rewordAfter
	case report.Outline() != "":
		wait = repeatAfter
	default:
		wait = renewAfter
	}
	if now.Sub(note.At).Abs() < wait {
		return
	}
	at := timing.Later(now, note.At.Add(time.Millisecond))
	if err := r.History.AddNote(history.Note{Kind: reportKind, Node: r.Node(), At: at, Data: data}); err != nil {
		r.Logger.Warn("cannot show this node's problems to other nodes", "error", err)
	}
}

// ReportOf returns what a host has last said about itself, and whether it has said anything.
func ReportOf(host history.Host, now time.Time) (health.SelfReport, bool) {
	report, note := newestReport(host)
	report.Outdated = now.Sub(note.At) > reportValid
	return report, !note.At.IsZero()
}

// newestReport returns zero values if the host has no readable report.
func newestReport(host history.Host) (report health.SelfReport, note history.Note) {
	notes := host.Notes(reportKind, "")
	if len(notes) == 0 || json.Unmarshal(notes[len(notes)-1].Data, &report) != nil {
		return health.SelfReport{}, history.Note{}
	}
	return report, notes[len(notes)-1]
}
