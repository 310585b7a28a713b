package hostjobs

import (
	"bytes"
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

const (
	// checkEvery is how often the annotations are compared with the jobs.
	checkEvery = 10 * time.Second
	// renewAfter is when an unchanged annotation is repeated, because the history drops old ones.
	renewAfter = 24 * time.Hour
)

// Publisher keeps the annotations on this host's own jobs up to date. Its methods are safe for concurrent use.
type Publisher struct {
	Node    func() string
	History *history.DB
	Status  func(job string) (scheduler.JobStatus, bool)
	Logger  hclog.Logger

	mu      sync.Mutex
	own     map[string]bool // the names of the jobs
	exempt  []string
	timer   *time.Timer // nil before Apply
	stopped bool
}

// Apply publishes the host's own jobs among those that have just been put into effect, until Stop. exempt has the
// patterns of health.except.
func (p *Publisher) Apply(jobs []*jobspec.Job, exempt ...string) {
	p.mu.Lock()
	p.exempt = exempt
	p.own = make(map[string]bool)
	for _, j := range jobs {
		if j.Local {
			p.own[j.Name] = true
		}
	}
	if p.timer == nil {
		p.timer = time.AfterFunc(checkEvery, p.publish)
	}
	p.mu.Unlock()
	p.publish()
}

// Stop ends the updates. The annotations stay, so that other nodes still show the jobs.
func (p *Publisher) Stop(context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	if p.timer != nil {
		p.timer.Stop()
	}
	return nil
}

func (p *Publisher) publish() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return
	}
	now := time.Now()
	for name := range p.own {
		if status, ok := p.Status(name); ok {
			status.ExemptOnHost = jobset.MatchAny(p.exempt, name)
			data, _ := json.Marshal(summaryOf(status, now)) // it has only text, numbers and times
			p.write(name, data)
		}
	}
	// This includes the jobs of a lost data directory, once other nodes have sent their annotations back.
	for _, known := range p.History.HostJobsOf(p.Node()) {
		if !p.own[known.Job] {
			p.write(known.Job, nil)
		}
	}
	p.timer.Reset(checkEvery)
}

// write adds an annotation, unless the newest one says the same. data is nil for a job that is gone.
func (p *Publisher) write(job string, data []byte) {
	newest, age, found := p.History.Host(p.Node()).Current(summaryKind, job)
	fresh := data == nil || age < renewAfter && p.History.RetentionTime().Sub(newest.At) < renewAfter // The age begins anew at a restart.
	if found && fresh && bytes.Equal(newest.Data, data) {
		return
	}
	err := p.History.SetAnnotation(history.Annotation{Kind: summaryKind, Job: job, Node: p.Node(), HostJob: true, Data: data})
	if err != nil {
		p.Logger.Warn("cannot publish a local job to the other nodes", "job", job, "error", err)
	}
}
