package audit

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// RecordEvery is how often a running agent repeats its ConfigLoad.
const RecordEvery = time.Hour

// ConfigLoad records that a node has loaded a schedule set, or is still using it. Its JSON form is stored.
type ConfigLoad struct {
	Node      string    `json:"-"`
	At        time.Time `json:"-"`
	ReplicaID string    `json:"origin"` // identifies the node's data directory, which outlasts a change of its name
	SetID     string    `json:"set"`
	Event     string    `json:"event,omitempty"`
	NoVote    bool      `json:"no_vote,omitempty"` // the node runs only its own jobs, and its set does not count for the cluster
	// Confined is set if the node is a confined worker. Its loads then have no effect on any other scope.
	Confined bool `json:"-"`
}

// The values of ConfigLoad.Event.
const (
	Started = "start"
	Fresh   = "fresh" // a start whose data directory is new, or was last used by a version without these annotations
	Stopped = "stop"
)

// Timeline says which schedules were in force when. It is not safe for concurrent use.
type Timeline struct {
	sets        map[string]jobSet          // by ID; nil if a set is not known
	definitions map[Definition]*Definition // shared by all sets
	nodesOf     map[string][]*scope        // the nodes that have had each job, in the order of nodes
	needed      map[string]bool            // the IDs of the sets that are read; see NewTimeline
	tables      map[Definition]firings
	cluster     *scope
	nodes       []*scope
	omitted     map[string]time.Time // see Omitted
	began       time.Time            // see Began

	held, own []Record // Each audit of a part reuses these buffers.
}

// jobSet is a ScheduleSet, indexed by job name.
type jobSet map[string]*Definition

// scope is the nodes that share the firings of a job: all, or a single one.
type scope struct {
	node     string          // "" for all
	names    map[string]bool // that the node has had
	confined bool            // as in ConfigLoad
	segments []segment
	starts   []int64 // of agents, and of schedule sets: a change of other jobs can move a job to another state
	fresh    []span  // in which an older version may have used the data directory
}

// excludes reports whether a record is about another scope.
func (s *scope) excludes(r Record) bool {
	if s.node == "" {
		return r.HostJob
	}
	return !s.names[r.Node]
}

// agentSpan is a period in which one agent used one schedule set. It is empty during the second in which the agent starts.
type agentSpan struct {
	span
	set    string
	noVote bool
}

func byFirst(a, b agentSpan) int { return cmp.Compare(a.first, b.first) }

// segment is a time in which the same agents were running, with the same schedule sets.
type segment struct {
	span
	sets []share // in the order in which they were last loaded
}

// share is how many agents have a schedule set.
type share struct {
	set    string
	agents int
}

// add counts an agent that has loaded a schedule set after the others.
func (s *segment) add(set string) {
	agents := 1
	if i := slices.IndexFunc(s.sets, func(other share) bool { return other.set == set }); i >= 0 {
		agents += s.sets[i].agents
		s.sets = slices.Delete(s.sets, i, i+1)
	}
	s.sets = append(s.sets, share{set, agents})
}

// NewTimeline returns the timeline for an audit of a period that ends at until. setOf returns a schedule set by its ID,
// and false if the set is missing. Of the sets that were first loaded after the period, only the newest one of each
// node is read. It shows whether a job still has the definition that it had in the period.
func NewTimeline(loads []ConfigLoad, setOf func(id string) (ScheduleSet, bool), until, now time.Time) *Timeline {
	loads = slices.SortedStableFunc(slices.Values(loads), func(a, b ConfigLoad) int { return a.At.Compare(b.At) })
	t := &Timeline{
		sets: map[string]jobSet{noJobs: {}}, definitions: make(map[Definition]*Definition), nodesOf: make(map[string][]*scope),
		needed: neededSets(loads, until), tables: make(map[Definition]firings), cluster: &scope{}, omitted: make(map[string]time.Time),
	}
	for _, l := range loads {
		if _, tried := t.sets[l.SetID]; !tried && t.needed[l.SetID] && !l.Confined {
			t.sets[l.SetID] = nil
			if set, known := setOf(l.SetID); known {
				t.addSet(l.SetID, set)
			}
		}
	}
	t.readCluster(loads, now)
	t.readNodes(loads, setOf, now)
	return t
}

// neededSets returns the IDs of the schedule sets that NewTimeline reads. The configuration loads are oldest first.
func neededSets(loads []ConfigLoad, until time.Time) map[string]bool {
	needed := map[string]bool{noJobs: true}
	newest := make(map[string]string) // by node
	for _, l := range loads {
		if l.Event == Removed || l.Event == Returned {
			continue
		}
		newest[l.Node] = l.SetID
		if !l.At.After(until) {
			needed[l.SetID] = true
		}
	}
	for _, id := range newest {
		needed[id] = true
	}
	return needed
}

// addSet stores a schedule set. Most definitions are the same in all versions of a configuration, so the sets share
// them.
func (t *Timeline) addSet(id string, set ScheduleSet) {
	jobs := make(jobSet)
	for _, g := range set {
		d := t.definitions[g.Definition]
		if d == nil {
			d = new(g.Definition)
			t.definitions[*d] = d
		}
		for _, job := range g.Jobs {
			jobs[job] = d
		}
	}
	t.sets[id] = jobs
}

// readCluster fills the scope of all nodes. The configuration loads are oldest first.
func (t *Timeline) readCluster(loads []ConfigLoad, now time.Time) {
	byNode := loadsByNode(slices.DeleteFunc(slices.Clone(loads), isConfined))
	var agentSpans []agentSpan
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		s := &scope{names: make(map[string]bool)}
		agentSpans = append(agentSpans, s.read(byNode[node], now)...)
		t.cluster.starts = append(t.cluster.starts, s.starts...)
	}
	agentSpans = slices.DeleteFunc(agentSpans, func(one agentSpan) bool { return one.noVote || !t.needed[one.set] })
	if len(agentSpans) > 0 {
		t.began = time.Unix(slices.MinFunc(agentSpans, byFirst).first, 0)
	}
	t.cluster.segments = t.segments(agentSpans)
}

// readNodes adds the scope of each node. Confined workers come last, so that their findings displace no others.
func (t *Timeline) readNodes(loads []ConfigLoad, setOf func(id string) (ScheduleSet, bool), now time.Time) {
	byNode := loadsByNode(loads)
	var confined []*scope
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		s := &scope{node: node, names: make(map[string]bool), confined: slices.ContainsFunc(byNode[node], isConfined)}
		s.segments = t.segments(s.read(byNode[node], now))
		if s.confined {
			t.limitSegments(s)
			t.addConfinedSets(s, setOf)
			confined = append(confined, s)
		} else {
			t.nodes = append(t.nodes, s)
		}
	}
	t.nodes = append(t.nodes, confined...)
	for _, s := range t.nodes {
		t.indexJobs(s)
	}
}

// indexJobs adds a node to nodesOf.
func (t *Timeline) indexJobs(s *scope) {
	seen := make(map[string]bool)
	for _, seg := range s.segments {
		for _, of := range seg.sets {
			if seen[of.set] {
				continue
			}
			seen[of.set] = true
			for job, d := range t.sets[of.set] {
				nodes := t.nodesOf[job]
				isListed := len(nodes) > 0 && nodes[len(nodes)-1] == s
				if d.Backend == "" && !isListed {
					t.nodesOf[job] = append(nodes, s)
				}
			}
		}
	}
}

func isConfined(l ConfigLoad) bool { return l.Confined }

// loadsByNode groups configuration loads, which are oldest first, by the newest name of their node.
func loadsByNode(loads []ConfigLoad) map[string][]ConfigLoad {
	loads = resolveRemovals(loads)
	newestName, byNode := make(map[string]string), make(map[string][]ConfigLoad)
	for _, l := range loads {
		newestName[l.ReplicaID] = l.Node
	}
	for _, l := range loads {
		byNode[newestName[l.ReplicaID]] = append(byNode[newestName[l.ReplicaID]], l)
	}
	return byNode
}

// read processes the configuration loads of one node, oldest first, and returns the periods in which it used each
// schedule set.
func (s *scope) read(loads []ConfigLoad, now time.Time) (agentSpans []agentSpan) {
	for i, l := range loads {
		s.names[l.Node] = true
		from, to := l.At.Unix()+1, min(now.Unix(), l.At.Add(RecordEvery+time.Minute).Unix()) // it may have crashed
		if i+1 < len(loads) {
			next := loads[i+1]
			to = min(to, next.At.Unix())
			keptRunning := next.Event != Started && next.Event != Fresh && next.Event != Removed
			if keptRunning || l.Event == Removed {
				to = next.At.Unix()
			} else if next.Event == Fresh && next.ReplicaID == l.ReplicaID {
				s.fresh = append(s.fresh, span{l.At.Unix(), next.At.Unix()})
			}
			if next.Event == Stopped { // the last set applies to the downtime, however briefly it was in force
				to = max(to, from)
			}
		}
		changedSet := i > 0 && l.SetID != loads[i-1].SetID && l.Event != Removed
		if l.Event == Started || l.Event == Fresh || changedSet {
			s.starts = append(s.starts, from)
		}
		switch last := len(agentSpans) - 1; {
		case l.Event == Stopped:
		case l.Event == Removed:
			if last >= 0 {
				from = agentSpans[last].last + 1 // The node will not record what it has missed since it went down.
			}
			agentSpans = append(agentSpans, agentSpan{span: span{from, max(from, to)}, set: noJobs, noVote: true})
		case last >= 0 && agentSpans[last].set == l.SetID && agentSpans[last].noVote == l.NoVote && agentSpans[last].last+1 == from:
			agentSpans[last].last = to
		default:
			agentSpans = append(agentSpans, agentSpan{span{from, to}, l.SetID, l.NoVote})
		}
	}
	return agentSpans
}

// segments divides the time from the first to the last agentSpan. A segment has no sets if no agent was running, or if
// its sets are not needed. The definitions from before such a segment stay in force.
func (t *Timeline) segments(agentSpans []agentSpan) []segment {
	agentSpans = slices.DeleteFunc(agentSpans, func(one agentSpan) bool { return !t.needed[one.set] })
	slices.SortStableFunc(agentSpans, byFirst)
	var edges instants
	for _, t := range agentSpans {
		edges = append(edges, t.first, t.last+1)
	}
	edges = sorted(edges)
	list := make([]segment, max(0, len(edges)-1))
	for i := range list {
		list[i].span = span{edges[i], edges[i+1] - 1}
	}
	for _, t := range agentSpans {
		for i, _ := slices.BinarySearch(edges, t.first); i < len(list) && list[i].last <= t.last; i++ {
			list[i].add(t.set)
		}
	}
	return list
}

// Began returns the first instant at which a schedule is known; zero if there is none.
func (t *Timeline) Began() time.Time { return t.began }

// Unknown returns the periods in which no schedule set of any running agent is known.
func (t *Timeline) Unknown() (periods []Period) {
	for _, s := range t.cluster.segments {
		if len(s.sets) > 0 && !slices.ContainsFunc(s.sets, func(of share) bool { return t.sets[of.set] != nil }) {
			periods = append(periods, Period{time.Unix(s.first, 0), time.Unix(s.last, 0)})
		}
	}
	return periods
}

// Jobs returns the sorted names of all jobs that have had firings.
func (t *Timeline) Jobs() []string {
	names := make(jobSet)
	for _, set := range t.sets {
		maps.Copy(names, set)
	}
	return slices.Sorted(maps.Keys(names))
}

// era is a time in which most nodes of a scope had one definition of a job.
type era struct {
	span
	Definition
	strict bool // all of them had it as a Leader job
}

// eras returns the definitions of a job over time, and the times at which they changed or the nodes disagreed.
func (t *Timeline) eras(job string, s *scope) (eras []era, changes []span) {
	var current era
	for _, seg := range s.segments {
		next, disputed := current, false
		if len(seg.sets) > 0 {
			next, disputed = t.vote(job, s, seg.sets)
		}
		if disputed {
			changes = append(changes, seg.span)
		} else if next.Definition != current.Definition {
			changes = append(changes, span{seg.first - 1, seg.first - 1})
		}
		same := next.Definition == current.Definition && next.strict == current.strict
		switch current, next.span = next, seg.span; {
		case next.Definition == Definition{}:
		case same:
			eras[len(eras)-1].last = seg.last
		default:
			eras = append(eras, next)
		}
	}
	return eras, changes
}

// outvoted returns the times in which some of the running agents had a job, and at least half of them lacked it.
func (t *Timeline) outvoted(job string, s *scope) (spans []span) {
	for _, seg := range s.segments {
		have, lack := 0, 0
		for _, of := range seg.sets {
			if _, ok := t.sets[of.set][job]; ok {
				have += of.agents
			} else if t.sets[of.set] != nil {
				lack += of.agents
			}
		}
		if have > 0 && lack >= have {
			spans = append(spans, seg.span)
		}
	}
	return spans
}

// vote returns the definition that most agents have, or else the newest. It is zero if all lack the job: nodes without
// it may have no vote yet.
func (t *Timeline) vote(job string, s *scope, sets []share) (winner era, disputed bool) {
	votes := make(map[Definition]int)
	agents, most, strict := 0, 0, true
	for _, of := range sets {
		agents += of.agents
		if t.sets[of.set] == nil {
			continue
		}
		var d Definition
		if known := t.sets[of.set][job]; known != nil && (known.Backend != "") == (s.node == "") { // otherwise it belongs to another scope
			d = *known
		}
		votes[d] += of.agents
		strict = strict && d.Leader
		if votes[d] >= most && d != (Definition{}) {
			most, winner.Definition = votes[d], d
		}
	}
	winner.strict = strict && most > 0
	return winner, cmp.Or(most, votes[Definition{}]) < agents
}
