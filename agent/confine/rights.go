package confine

import (
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/store"
)

// rightsLinger is how long a worker keeps a job that it no longer gets. It may learn of the change later than the
// voters, and may have to repeat the write of its last result.
const rightsLinger = time.Minute

// rights says which shared jobs a worker has.
type rights struct {
	// records and states have the jobs for which it may write those, and when each right ends unless it is renewed.
	records, states map[string]time.Time

	shared map[string]bool // the names of all shared jobs
	voters map[string]bool
	scope  gossip.Scope
}

func (r *rights) hasRecords(job string) bool { return !r.records[job].IsZero() }
func (r *rights) hasState(job string) bool   { return !r.states[job].IsZero() }

// isForeign reports whether a name is that of a shared job which the worker does not get.
func (r *rights) isForeign(job string) bool { return r.shared[job] && !r.hasRecords(job) }

// review returns the confined workers with their present rights.
func (g *Guard) review(before map[string]*sender, now time.Time) map[string]*sender {
	members := g.cfg.Members()
	if !slices.ContainsFunc(members, func(m Member) bool { return m.Confined }) {
		return nil
	}
	jobs := slices.DeleteFunc(slices.Clone(g.cfg.Jobs()), func(j *scheduler.Job) bool { return j.Local })
	common := rights{shared: make(map[string]bool, len(jobs)), voters: make(map[string]bool)}
	for _, job := range jobs {
		common.shared[job.Name] = true
	}
	for _, m := range members {
		common.voters[m.Name] = m.Voter
	}

	grants := g.cfg.Grants()
	senders := make(map[string]*sender)
	for _, m := range members {
		if !m.Confined {
			continue
		}
		s := &sender{cfg: &g.cfg, name: m.Name, tags: m.Tags, rights: common}
		s.inherit(before[m.Name], now)
		s.addSelecting(jobs, now.Add(rightsLinger))
		s.addGranted(grants[m.Name], now.Add(rightsLinger))
		s.scope = ScopeOf(slices.Collect(maps.Keys(s.states)))
		senders[m.Name] = s
	}
	for _, s := range senders {
		s.scope.Rivals = s.rivalsAmong(members, senders)
	}
	return senders
}

// inherit takes over the account and the rights that have not ended. before is nil for a new member.
func (s *sender) inherit(before *sender, now time.Time) {
	if before == nil {
		s.account = newAccount()
		s.records = make(map[string]time.Time)
		s.states = make(map[string]time.Time)
		return
	}
	s.account = before.account
	s.records = maps.Clone(before.records)
	s.states = maps.Clone(before.states)
	ended := func(_ string, end time.Time) bool { return !now.Before(end) }
	maps.DeleteFunc(s.records, ended)
	maps.DeleteFunc(s.states, ended)
}

// addSelecting gives the worker the jobs that select it. The state of an EveryNode job is on each host.
func (s *sender) addSelecting(jobs []*scheduler.Job, until time.Time) {
	for _, job := range jobs {
		if job.RefusesConfined(s.name, s.tags) != "" {
			continue
		}
		s.records[job.Name] = until
		if job.ClusterPolicy != election.EveryNode {
			s.states[job.Name] = until
		}
	}
}

// addGranted lets the worker finish its runs. No other node can write their ends, so Forbid would stop the job for good.
func (s *sender) addGranted(runs []core.Run, until time.Time) {
	for _, run := range runs {
		s.records[run.Job] = until
		s.states[run.Chain] = until
	}
}

// ScopeOf returns the scope of a worker that may write some keys of the store. It has no rivals.
func ScopeOf(keys []string) gossip.Scope {
	settings := []string{store.SettingKey(store.ApplySetting), store.SettingKey(store.DrainedSetting)}
	return gossip.Scope{
		Keys:     slices.Sorted(slices.Values(keys)),
		Readable: slices.Sorted(slices.Values(slices.Concat(keys, settings))),
	}
}

// rivalsAmong returns the workers that may write one of the worker's states. Those that are not confined all may.
func (s *sender) rivalsAmong(members []Member, confined map[string]*sender) (rivals []election.Distant) {
	if len(s.states) == 0 {
		return nil
	}
	for _, m := range members {
		if m.Voter || m.Name == s.name {
			continue
		}
		if !m.Confined || slices.ContainsFunc(s.scope.Keys, confined[m.Name].hasState) {
			rivals = append(rivals, election.Distant{Name: m.Name, Tags: m.Tags, Confined: m.Confined})
		}
	}
	return rivals
}

func (s *sender) hasScopeOf(other *sender) bool { return reflect.DeepEqual(s.scope, other.scope) }
