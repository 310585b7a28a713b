package inspect

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// snapshot has the facts that are the same for all jobs, as they are at one instant. It is not safe for concurrent use.
type snapshot struct {
	*Inspector
	now     time.Time
	view    *election.View // may be nil
	elect   bool
	runs    Runs
	hosts   []health.Host // this node first; see setHosts
	dispute *health.Dispute
	cutOff  string

	viewChanges    uint64 // read before view, so that the cache misses no change
	cacheIsCurrent bool   // updateCache has run for this snapshot
	clockOffsets   []election.ClockOffset

	otherHosts map[string][]health.Host // by name, which several hosts can claim
	hostJobs   func() map[string][]string
	finder     hostjobs.Finder
	isMember   func() func(node string) bool

	// Only jobs with problems need these.
	drains      func() map[string]health.Drains
	busyPeriods map[limitOn][]history.Span
	membership  func() health.Membership
	voters      func() []health.Host
	followers   map[string]map[string][]string // see followersOn

	// These serve the ledgers; see ledger.go.
	chains        map[string]map[string]*jobspec.Chain // by hostJob.host and job name
	members       map[hostJob][]*scheduler.JobStatus
	ledgers       map[chainKey]*chainLedger
	coverage      func() *archive.Coverage
	assuredPerJob func() int
}

// snapshot asks no other node.
func (in *Inspector) snapshot() *snapshot {
	s := &snapshot{
		viewChanges: in.cache.viewChanges.Load(),
		Inspector:   in, now: in.clock.Now(), view: in.local.View(), elect: in.local.Elects(), cutOff: in.local.CutOff(),
		runs: in.Runs(true),
	}
	s.clockOffsets = s.view.ClockOffsets()
	s.busyPeriods = make(map[limitOn][]history.Span)
	s.drains = sync.OnceValue(s.findDrains)
	s.membership = sync.OnceValue(s.findMembership)
	s.voters = sync.OnceValue(s.findVoters)
	s.followers = make(map[string]map[string][]string)
	s.chains, s.members = make(map[string]map[string]*jobspec.Chain), make(map[hostJob][]*scheduler.JobStatus)
	s.ledgers = make(map[chainKey]*chainLedger)
	s.coverage = sync.OnceValue(in.cfg.Archive.StoredCoverage)
	s.assuredPerJob = sync.OnceValue(in.cfg.History.AssuredPerJob)

	s.hostJobs = sync.OnceValue(s.findHostJobs)
	s.finder = hostjobs.Finder{}
	s.isMember = sync.OnceValue(s.memberTest)
	return s
}

// clusterSnapshot adds the other nodes to a snapshot. It may wait for one of them for a second.
func (in *Inspector) clusterSnapshot(ctx context.Context) *snapshot {
	s := in.snapshot()
	s.setHosts(s.findHosts())
	s.dispute = in.disputes.current(ctx)
	return s
}

func (s *snapshot) setHosts(hosts []health.Host) {
	s.hosts = hosts
	s.otherHosts = make(map[string][]health.Host, len(hosts))
	for _, host := range hosts[1:] {
		s.otherHosts[host.Name] = append(s.otherHosts[host.Name], host)
	}
}

// justStarted reports whether the agent has had too little time to tell that a record or a heartbeat is missing.
func (s *snapshot) justStarted() bool { return time.Since(s.started) < health.RecordDelay }

// Members returns all nodes that could run a job, this node first. It returns nil if some are not known.
func (in *Inspector) Members() []health.Host {
	s := in.snapshot()
	s.setHosts(s.findHosts())
	if !s.knowsMembers() {
		return nil
	}
	return s.hosts
}

// knowsMembers reports whether hosts has all nodes that could run a job.
func (s *snapshot) knowsMembers() bool {
	switch {
	case s.runs.alone:
		return true
	case s.view == nil, s.view.State().Barred != "", s.view.Confined():
		return false
	case s.view.Lease() != nil:
		return s.view.Lease().Fresh
	}
	return !slices.ContainsFunc(s.hosts, func(h health.Host) bool { return h.TagsUnknown })
}

func (s *snapshot) findHosts() []health.Host { return s.findSomeHosts(true) }

// findVoters returns this node and the other voters. It does not read the reports of the workers, who may be many.
func (s *snapshot) findVoters() []health.Host { return s.findSomeHosts(false) }

func (s *snapshot) findSomeHosts(withWorkers bool) []health.Host {
	self := health.Host{Name: s.runs.Node}
	if s.view == nil {
		return []health.Host{self}
	}
	self.Tags = s.view.State().Tags
	self.Worker = s.view.Worker()
	self.Confined = s.view.Confined()
	others := s.gossipHosts()
	if lease := s.view.Lease(); lease != nil {
		others = append(leaseHosts(lease), s.awayHosts()...)
	}
	others = slices.DeleteFunc(others, func(h health.Host) bool { return h.Worker && !withWorkers })
	for i := range others {
		host := &others[i]
		report, known := hostjobs.ReportOf(s.cfg.History.Host(host.Name))
		if host.Confined {
			report = report.Confine(host.Name)
		}
		if host.Down || !report.Outdated {
			host.Report = report
		}
		host.Report.Alerts = report.Alerts // A node without problems does not repeat its report.
		if known && host.TagsUnknown {
			host.Tags = report.Tags
			host.TagsUnknown = false
		}
	}
	return append([]health.Host{self}, others...)
}

func (s *snapshot) gossipHosts() (hosts []health.Host) {
	names := make(map[string]string) // by address
	for _, m := range s.local.Members.Status().Members {
		names[m.Address] = m.Name
	}
	for _, p := range s.view.Peers() {
		if p.Status == election.StatusSelf || p.NodeName == s.runs.Node {
			continue
		}
		name := cmp.Or(p.NodeName, names[p.Host], p.Host)
		hosts = append(hosts, health.Host{
			Name: name, Address: p.Host, Tags: p.Tags, TagsUnknown: p.LastSeen.IsZero() && !p.Confined, LastSeen: p.LastSeen,
			Worker: p.Worker, Confined: p.Confined, NoSharedJobs: p.NoSharedJobs,
			Down: !s.runs.Reachable(name) && p.Status != election.StatusUnknown && s.mustReach(p.Worker),
			Away: s.local.Members.Away(name, p.Status), Untrusted: authenticationError(&p), TooOld: p.TooOld,
		})
	}
	return hosts
}

// mustReach reports whether the silence of a node means anything. Workers need no connections to each other.
func (s *snapshot) mustReach(worker bool) bool { return !worker || !s.view.Worker() }

// leaseHosts leaves out the nodes that have stopped cleanly, because a lease backend has no list of members.
func leaseHosts(lease *election.Lease) (hosts []health.Host) {
	for _, other := range lease.Others {
		if !lease.IsSilent(other.NodeName) {
			hosts = append(hosts, health.Host{Name: other.NodeName, Tags: other.Tags})
		}
	}
	for _, other := range lease.Silent {
		hosts = append(hosts, health.Host{Name: other.NodeName, Tags: other.Tags, Down: true})
	}
	return hosts
}

// perHost reports whether each host of a job decides its own firings.
func (s *snapshot) perHost(job *jobspec.Job) bool {
	return !s.elect || job.ClusterPolicy == election.EveryNode
}

// placesOf returns the hosts on which a job may run, with what the other ones say about it. owner is JobStatus.Host.
func (s *snapshot) placesOf(job *jobspec.Job, owner string) (places []health.Place) {
	if owner == "" && !job.Excluded {
		places = append(places, health.Place{Name: s.runs.Node})
	}
	if s.perHost(job) && s.local.Confined() { // It gets no records of the other hosts.
		return places
	}
	candidates := s.otherHosts[owner]
	if !job.Local && len(s.hosts) > 0 {
		candidates = s.hosts[1:]
	}
	for i := range candidates {
		host := &candidates[i]
		sharesJob := !job.Local && !host.NoSharedJobs && describe.Gets(host, job, s.perHost(job))
		if host.Name != owner && !sharesJob {
			continue
		}
		place := health.Place{Name: host.Name, Down: host.Down, Away: host.Away, Confined: host.Confined}
		if place.JobReport = host.Report.OfJob(job); host.Down {
			place.JobReport = place.Results()
		}
		places = append(places, place)
	}
	return places
}

// hostJob identifies a job. The host is "" for the jobs that this node has.
type hostJob struct{ host, name string }

// findHostJobs returns the sorted names of the own jobs of each other node that the history knows.
func (s *snapshot) findHostJobs() map[string][]string {
	if s.local.Config().Cluster == nil {
		return nil
	}
	names := make(map[string][]string)
	for _, known := range s.cfg.History.HostJobs() {
		if known.Node != s.runs.Node && known.Node != "" {
			names[known.Node] = append(names[known.Node], known.Job)
		}
	}
	return names
}

// jobsOf returns the part of OfOtherHosts that belongs to one host.
func (s *snapshot) jobsOf(host string) (jobs []scheduler.JobStatus) {
	if !s.isMember()(host) {
		return nil
	}
	for _, name := range s.hostJobs()[host] {
		if job, exists := s.OnHost(host, name); exists {
			jobs = append(jobs, job)
		}
	}
	return jobs
}

// definitionsOn returns the jobs with a hostJob.host. It does not read the states of this node's jobs.
func (s *snapshot) definitionsOn(host string) []scheduler.JobStatus {
	if host != "" {
		return s.jobsOf(host)
	}
	return lists.Map(s.local.Config().Jobs, func(j *jobspec.Job) scheduler.JobStatus { return scheduler.JobStatus{Job: j} })
}

// followersOn returns the steps that directly need the success of each job with a hostJob.host.
func (s *snapshot) followersOn(host string) map[string][]string {
	if known := s.followers[host]; known != nil {
		return known
	}
	followers := make(map[string][]string)
	for _, step := range s.definitionsOn(host) {
		definition := health.DefinitionOf(step.Job)
		for _, before := range definition.Prerequisites() {
			followers[before] = append(followers[before], step.Job.Name)
		}
	}
	s.followers[host] = followers
	return followers
}

// shownSteps bounds the steps that are listed under a cause, so that the cost does not grow with the square of a chain.
const shownSteps = 20

// stepsAfter returns the nearest steps that need the success of a job.
func (s *snapshot) stepsAfter(job *scheduler.JobStatus) []string {
	found := []string{job.Job.Name}
	for i := 0; i < len(found); i++ {
		for _, step := range s.followersOn(job.Host)[found[i]] {
			if len(found) <= shownSteps && !slices.Contains(found, step) {
				found = append(found, step)
			}
		}
	}
	return found[1:]
}
