package gossip

import (
	"encoding/json"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/singleflight"

	"github.com/yacron2/yacron2/api"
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
				own.compareWith(p.summaries.Load())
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

// stateJSON returns the advertised state, or nil if it is too large. The summaries are omitted if there are more than
// inline.
func (p *publisher) stateJSON(inline int) []byte {
	own := p.cachedSummaries()
	w, _ := p.table.reportSince(0)
	w.SummariesOmitted = len(own.jobs) > inline
	if !w.SummariesOmitted {
		w.Summaries, w.SummariesTruncated = own.jobs, own.truncated
	}
	data, err := w.encode()
	if err != nil {
		p.log.Error("cannot encode node state", "error", err)
	}
	return data
}

// deltaJSON returns the encoded delta that answers an encoded digest.
func (p *publisher) deltaJSON(digestJSON []byte) (_ []byte, err error) {
	var known digest
	if err := json.Unmarshal(digestJSON, &known); err != nil {
		return nil, err
	}
	var d delta
	if known.WantSummaries {
		own := p.cachedSummaries()
		d.SummariesTruncated = own.truncated
		if len(own.jobs) > maxInlineSummaries {
			d.SummariesOmitted = true
		} else if d.Summaries, err = json.Marshal(own.jobs); err != nil {
			return nil, err
		}
	}

	now, then := p.table.reportSince(known.Version)
	if then == nil {
		return nil, errors.New("this node no longer keeps the version of its state that the peer last received")
	}
	d.Unchanged = now.Version == then.Version
	if !d.Unchanged {
		if d.Changes, err = json.Marshal(changesOf(*then, now)); err != nil {
			return nil, err
		}
	}
	data, err := json.Marshal(d)
	if len(data) > smallStateBytes {
		return nil, errors.New("the changes are too large")
	}
	return data, err
}
