package httpapi

import (
	"bytes"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// jobList caches the encoded entries of GET /jobs, which dashboards poll. For most jobs only
// scheduled_in changes between requests, so the JSON before and after that number is reused. The README's p99 of
// GET /jobs with ten clients depends on this cache: without it, 42 ms instead of 12 ms (BenchmarkAPIClients).
type jobList struct {
	mu      sync.Mutex
	entries []jobEntry // in the order of the jobs
	size    int        // of the last answer
}

// jobEntry is the encoded entry of a job that does not run.
type jobEntry struct {
	of         jobVersion
	head, tail []byte // before and after scheduled_in
}

// jobVersion changes whenever something else in the entry of a job does.
type jobVersion struct {
	late  string
	job   *scheduler.Job // replaced by a reload
	elect bool
	view  *election.View
	pause history.Pause
	runs  [4]uint64
}

func (h *jobRoutes) jobs(w response, r *http.Request) error {
	list := &h.list
	switch {
	case tokenOf(r).jobs != "":
		list = &jobList{} // the entries of the others are by position
	case clusterScope(r):
		list = &h.all
	}
	return h.answers.send(w, r, contentTypeJSON, func() ([]byte, error) {
		return list.encode(h.visibleStatus(r), time.Now(), h.local.elects(), h.local.view(), scopedRuns(h.local, h.history, clusterScope(r)))
	})
}

func (l *jobList) encode(jobs []scheduler.JobStatus, now time.Time, elect bool, view *election.View, runs jobRuns) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.entries) != len(jobs) {
		l.entries = make([]jobEntry, len(jobs))
	}
	const countdown, none = `"scheduled_in":`, "null"
	out := append(make([]byte, 0, l.size+l.size/8), '[')
	for i := range jobs {
		j, e := &jobs[i], &l.entries[i]
		if i > 0 {
			out = append(out, ',')
		}
		if j.Running || j.Owed != nil || j.Retry != nil || j.Waiting != "" || j.Blocked || j.WaitsFor != nil || len(runs.runningOn(j.Job.Name)) > 0 {
			data, err := api.Marshal(apiJob(*j, now, elect, view, runs))
			if err != nil {
				return nil, err
			}
			out = append(out, data...)
			continue
		}
		version := jobVersion{late: strings.Join(j.Late, " "), job: j.Job, elect: elect, view: view, runs: runs.RunsVersion(j.Job.Name)}
		if j.Pause != nil {
			version.pause = *j.Pause
		}
		if e.of != version {
			idle := apiJob(*j, now, elect, view, runs)
			idle.ScheduledIn, idle.Running, idle.RunningOn = nil, false, nil // a run may have started since the check
			data, err := api.Marshal(idle)
			if err != nil {
				return nil, err
			}
			e.of = version
			e.head, e.tail, _ = bytes.Cut(data, []byte(countdown+none)) // only there: texts have no plain quotes
		}
		out = append(append(out, e.head...), countdown...)
		if in := scheduledIn(j, now); in != nil {
			out = strconv.AppendFloat(out, *in, 'f', -1, 64)
		} else {
			out = append(out, none...)
		}
		out = append(out, e.tail...)
	}
	out = append(out, ']')
	l.size = len(out)
	return out, nil
}
