package confine

import (
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/store"
)

// rightsLinger is how long a worker keeps a job that it no longer gets. It may learn of the change later than the
// voters, and may have to repeat the write of its last result.
const rightsLinger = time.Minute

// rights says which shared jobs a worker has.
type rights struct {
	// records and states have the jobs for which it may write those, and when each right ends unless it is renewed.
	records, states map[core.JobID]time.Time

	holds []string // the keys of the states that show a run on it

	names  core.Names
	shared map[core.JobID]bool // all shared jobs
	voters map[string]bool
	scope  gossip.Scope
}

func (r *rights) hasRecords(job string) bool { return !r.records[r.names.ID(job)].IsZero() }
func (r *rights) hasState(job string) bool   { return r.hasStateOf(r.names.ID(job)) }

func (r *rights) hasStateOf(job core.JobID) bool { return !r.states[job].IsZero() }

// isForeign reports whether a name is that of a shared job which the worker does not get.
func (r *rights) isForeign(job string) bool { return r.shared[r.names.ID(job)] && !r.hasRecords(job) }

// review returns the confined workers with their present rights.
func (g *Guard) review(before map[string]*sender, now time.Time) map[string]*sender {
	members := g.cfg.Members()
	confined := make(map[string]bool)
	for _, m := range members {
		if m.Confined {
			confined[m.Name] = true
		}
	}
	for name, s := range before {
		if !confined[name] {
			g.spare = append(g.spare, s.budget)
		}
	}
	if len(confined) == 0 {
		return nil
	}
	jobs := slices.DeleteFunc(slices.Clone(g.cfg.Jobs()), func(j *jobspec.Job) bool { return j.Local })
	names := g.cfg.History.Names()
	common := rights{names: names, shared: make(map[core.JobID]bool, len(jobs)), voters: make(map[string]bool)}
	for _, job := range jobs {
		common.shared[names.ID(job.Name)] = true
	}
	for _, m := range members {
		common.voters[m.Name] = m.Voter
	}

	holdings := g.cfg.Holdings()
	chains := chainsByJob(jobs, names)
	senders := make(map[string]*sender)
	for _, m := range members {
		if !m.Confined {
			continue
		}
		s := &sender{cfg: &g.cfg, name: m.Name, tags: m.Tags, rights: common}
		s.holds = holdings[m.Name]
		s.inherit(g.previous(m.Name, before[m.Name]), now)
		s.addSelecting(jobs, now.Add(rightsLinger))
		s.addHeld(chains, now.Add(rightsLinger))
		s.dropExtended(chains)
		s.scope = ScopeOf(s.keys())
		senders[m.Name] = s
	}
	runs := g.runsByNode(jobs, names, holdings)
	assignPools(members, senders, before, runs)
	g.assignContest(jobs, members, senders, runs)
	return senders
}

// previous returns a worker as of the last review, or a blank one in place of nil.
func (g *Guard) previous(name string, known *sender) *sender {
	if known != nil {
		return known
	}
	blank := &sender{account: newAccount(g.takeBudget(name))}
	blank.records = make(map[core.JobID]time.Time)
	blank.states = make(map[core.JobID]time.Time)
	return blank
}

// chainsByJob returns, for each job, all jobs of its chain.
func chainsByJob(jobs []*jobspec.Job, names core.Names) map[core.JobID][]*jobspec.Job {
	chainOf := jobspec.ChainNames(jobs)
	members := make(map[string][]*jobspec.Job)
	for _, job := range jobs {
		members[chainOf[job.Name]] = append(members[chainOf[job.Name]], job)
	}
	chains := make(map[core.JobID][]*jobspec.Job, len(jobs))
	for job, chain := range chainOf {
		chains[names.ID(job)] = members[chain]
	}
	return chains
}

// inherit takes over the account and the rights that have not ended.
func (s *sender) inherit(before *sender, now time.Time) {
	s.account = before.account
	s.records = maps.Clone(before.records)
	s.states = maps.Clone(before.states)
	ended := func(_ core.JobID, end time.Time) bool { return !now.Before(end) }
	maps.DeleteFunc(s.records, ended)
	maps.DeleteFunc(s.states, ended)
}

// addSelecting gives the worker the jobs that select it. The state of an EveryNode job is on each host.
func (s *sender) addSelecting(jobs []*jobspec.Job, until time.Time) {
	for _, job := range jobs {
		if job.RefusesConfined(s.name, s.tags) != "" {
			continue
		}
		s.records[s.names.ID(job.Name)] = until
		if job.ClusterPolicy != election.EveryNode {
			s.states[s.names.ID(job.Name)] = until
		}
	}
}

// addHeld lets the worker write the ends of its runs, however long they take.
func (s *sender) addHeld(chains map[core.JobID][]*jobspec.Job, until time.Time) {
	for _, key := range s.holds {
		id := core.JobID(key)
		s.states[id] = until
		s.records[id] = until
		for _, job := range chains[id] {
			if s.hasState(job.Name) {
				s.states[s.names.ID(job.Name)] = until
				s.records[s.names.ID(job.Name)] = until
			}
		}
	}
}

// dropExtended ends the right to a state at once if its chain has gained a job that the worker never had. With that
// state it could start or approve the job. The owner then takes the end of its run from the record.
func (s *sender) dropExtended(chains map[core.JobID][]*jobspec.Job) {
	isBeyond := func(j *jobspec.Job) bool { return !s.hasState(j.Name) || !j.AdmitsConfinement() }
	extended := make(map[*jobspec.Job]bool) // by the first job of the chain, so that each is searched once
	for key := range s.states {
		chain := chains[key]
		if len(chain) == 0 {
			continue
		}
		if _, searched := extended[chain[0]]; !searched {
			extended[chain[0]] = slices.ContainsFunc(chain, isBeyond)
		}
		if extended[chain[0]] {
			delete(s.states, key)
		}
	}
}

// keys returns the keys of the store that the worker may write: those of its jobs, and those that store their names.
func (r *rights) keys() (keys []string) {
	for id := range r.states {
		keys = append(keys, string(id))
		for _, naming := range r.names.Stored(id) {
			if naming.Key != id {
				keys = append(keys, string(naming.Key))
			}
		}
	}
	return keys
}

// ScopeOf returns the scope of a worker that may write some keys of the store. It has no pool.
func ScopeOf(keys []string) gossip.Scope {
	settings := []string{store.SettingKey(store.ApplySetting), store.SettingKey(store.DrainedSetting)}
	return gossip.Scope{
		Keys:     slices.Sorted(slices.Values(keys)),
		Readable: slices.Sorted(slices.Values(slices.Concat(keys, settings))),
	}
}

func (s *sender) hasScopeOf(other *sender) bool {
	a, b := s.scope, other.scope
	samePoolPeers := a.Pool == b.Pool && a.Contest == b.Contest && slices.Equal(a.RemovedHolders, b.RemovedHolders)
	return samePoolPeers && slices.Equal(a.Keys, b.Keys)
}
