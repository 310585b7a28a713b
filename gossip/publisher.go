package gossip

import (
	"encoding/json"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/singleflight"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

// publisher encodes this node's state for its peers, whole or as changes, with the summaries of its jobs.
type publisher struct {
	table    *table
	source   func() map[string]api.JobSummary // Config.Summaries
	activity *activity
	log      hclog.Logger

	summaries   atomic.Pointer[snapshot]
	summarizing singleflight.Group
}

// ownSummaries returns this node's summaries within the limits.
func (p *publisher) ownSummaries() snapshot {
	own := snapshot{at: time.Now()}
	if p.source != nil && p.activity.enter() {
		defer p.activity.leave()
		own.jobs, own.truncated = capSummaries(p.source())
	}
	return own
}

// cachedSummaries returns the summaries to send. It waits at most summariesWait for fresh ones.
func (p *publisher) cachedSummaries() *snapshot {
	if time.Since(p.summaries.Load().at) >= summariesFresh {
		done := p.summarizing.DoChan("", func() (any, error) {
			if own := p.ownSummaries(); own.jobs != nil {
				own.jobs = validSummaries(own.jobs)
				p.summaries.Store(&own)
			}
			return nil, nil
		})
		select {
		case <-done:
		case <-time.After(summariesWait):
		}
	}
	return p.summaries.Load()
}

// stateJSON returns the advertised state; nil if it is too large. For people, the job-set id is decoded.
func (p *publisher) stateJSON(forPeople bool) []byte {
	own := p.cachedSummaries()
	w, _ := p.table.reportSince(0)
	w.Summaries, w.SummariesTruncated = own.jobs, own.truncated
	if forPeople {
		w.JobSetID, _ = decodeJobSet(w.JobSetID)
		w.SchemeVersion = election.Scheme(w.JobSetID)
	}
	data, err := w.encode()
	if err != nil {
		p.log.Error("cannot encode node state", "error", err)
	}
	return data
}

// answerNews returns the job summaries, and what has changed since a version of this node's state.
func (p *publisher) answerNews(version uint64) *response {
	own := p.cachedSummaries()
	r := &response{News: &wireNews{}}
	if now, _ := p.table.reportSince(0); version != now.Version {
		r.Changes = p.answerChanges(version).Changes
		if r.Changes == nil {
			return r
		}
	}
	r.News.Unchanged, r.News.SummariesTruncated = r.Changes == nil, own.truncated
	if data, err := json.Marshal(own.jobs); err != nil || len(data) > maxStateBytes {
		r.News.SummariesTruncated = true
	} else if own.jobs != nil {
		r.News.Summaries = data
	}
	return r
}

// answerChanges returns the changes since a version of this node's state.
func (p *publisher) answerChanges(version uint64) *response {
	now, then := p.table.reportSince(version)
	if then == nil {
		return &response{Error: "version is no longer available"}
	}
	data, err := json.Marshal(changesOf(*then, now))
	if err != nil {
		return &response{Error: "the state cannot be encoded"}
	}
	return &response{Changes: data}
}
