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
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	// reportEvery is how often a node examines itself.
	reportEvery = 5 * time.Second
	// rewordAfter limits the annotations in which only a text or a time has changed.
	rewordAfter = time.Minute
	// repeatAfter is when unchanged findings are repeated, for the new nodes of a lease backend.
	repeatAfter = 5 * time.Minute
	// reportValid ends the findings of a node that no longer repeats them.
	reportValid = time.Hour
	// reportSize and leaseReportSize are in bytes. The Kubernetes backend does not share records above 3 KiB.
	reportSize, leaseReportSize = 12_000, 2200
)

// SelfReporter keeps the annotation with this node's health.SelfReport up to date.
type SelfReporter struct {
	Node      func() string
	Clustered func() bool
	Reloaded  <-chan struct{} // is signalled when the result of Clustered may have changed
	UsesLease func() bool
	Report    func() health.SelfReport
	Activity  func(context.Context, history.Pause) (scheduler.PauseActivity, error)
	History   *history.DB
	Logger    hclog.Logger

	cancel context.CancelFunc
	loop   sync.WaitGroup
	// isFirst forces the first annotation after Start. The other nodes may have an annotation that the previous agent
	// could not store, such as the one about its full disk.
	isFirst bool
}

// Start begins the updates.
func (r *SelfReporter) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	r.isFirst = true
	r.loop.Go(func() {
		for timing.Sleep(ctx, reportEvery) == nil {
			if r.Clustered() {
				r.publish(ctx)
				continue
			}
			select {
			case <-r.Reloaded:
			case <-ctx.Done():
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

func (r *SelfReporter) publish(ctx context.Context) {
	whole := r.Report()
	size, idle := reportSize, []string(nil)
	if r.UsesLease() {
		size, idle = leaseReportSize, r.idlePauses(ctx)
	}
	report := reportData{whole.Within(size, r.Node()), idle}
	data, _ := json.Marshal(report) // it has only text, numbers and times
	annotation, age, _ := r.History.Host(r.Node()).Current(history.SelfReportKind, "")
	var before reportData
	known := json.Unmarshal(annotation.Data, &before) == nil
	var wait time.Duration
	switch {
	case !known, report.Outline() != before.Outline(), !slices.Equal(report.Tags, before.Tags), report.OnProblem != before.OnProblem,
		report.Alerts != before.Alerts, !slices.Equal(report.IdlePauses, before.IdlePauses):
	case !bytes.Equal(data, annotation.Data):
		wait = rewordAfter
	case report.Outline() != "":
		wait = repeatAfter
	default:
		wait = renewAfter
	}
	if age < wait && !r.isFirst {
		return
	}
	r.isFirst = false
	if err := r.History.SetAnnotation(history.Annotation{Kind: history.SelfReportKind, Node: r.Node(), Data: data}); err != nil {
		r.Logger.Warn("cannot publish this node's problems to the other nodes", "error", err)
	}
}

// ReportOf returns what a host has last said about itself, and whether it has said anything readable.
func ReportOf(host history.Host) (report health.SelfReport, ok bool) {
	annotation, age, _ := host.Current(history.SelfReportKind, "")
	if json.Unmarshal(annotation.Data, &report) != nil {
		return health.SelfReport{}, false
	}
	report.Outdated = age > reportValid
	for _, job := range report.Jobs {
		for _, o := range []*health.Outstanding{job.Outstanding, job.LongRun} {
			if o != nil {
				o.Waited += min(age, rewordAfter) // The host would have sent a longer wait by now.
			}
		}
	}
	report.AddFormerNames()
	return report, true
}
