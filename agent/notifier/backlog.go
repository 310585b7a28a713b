package notifier

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// backlogAge is the age from which a report no longer waits for its job.
const backlogAge = 24 * time.Hour

// Backlog holds stored reports until their jobs are configured, because only those name the receivers.
type Backlog struct {
	Logger hclog.Logger

	mu      sync.Mutex
	waiting []pending
}

// pending is the report of a record in the history.
type pending struct {
	job, key string // key is for history.DB.Reported
	at       time.Time
	success  bool
	send     func(*jobspec.Job)
}

// Reloaded sends the reports whose jobs have returned, and forgets the failures of receivers that onProblem no
// longer has.
func (r Sender) Reloaded() {
	r.flush()
	r.Reporter.ProblemReceiversChanged(r.Config().OnProblem.Receivers)
}

// flush adds reports to the backlog, sends those whose jobs are configured, and drops old ones.
func (r Sender) flush(added ...pending) {
	b := r.Backlog
	b.mu.Lock()
	defer b.mu.Unlock()
	cfg, earlier, all := r.Config(), len(b.waiting), slices.Concat(b.waiting, added)
	b.waiting = nil
	for n, p := range all {
		name := r.History.Names().Present(p.job, core.TimeOf(p.at))
		switch i := slices.IndexFunc(cfg.Jobs, func(j *jobspec.Job) bool { return j.Name == name }); {
		case i >= 0:
			p.send(cfg.Jobs[i])
		case time.Since(p.at) < backlogAge || cfg.Incomplete:
			b.waiting = append(b.waiting, p)
			if n >= earlier {
				b.Logger.Warn("an undelivered report will be sent only if its job is configured again", "job", p.job, "record", p.key)
			}
		default:
			r.drop(p)
		}
	}
}

func (r Sender) drop(p pending) {
	r.Backlog.Logger.Warn("dropping an undelivered report: its job or its receivers are no longer configured", "job", p.job, "record", p.key)
	r.History.Reported(p.key)
	if !p.success { // most jobs report no successes
		r.Reporter.CountFailed()
	}
}
