package replication

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The timing of messages.
const (
	askTimeout   = 5 * time.Second        // of a pause or silence; the Network ends other messages that make no progress
	pushGap      = 100 * time.Millisecond // between two bursts of messages with changes to one node
	pushBurst    = 3                      // messages, if the changes do not fit into one
	busyChanges  = 50                     // the number of changes per pushGap at which a node is busy; see throttle
	busyGap      = 700 * time.Millisecond
	compareEvery = 10 * time.Second
	// bystanderCompareEvery replaces compareEvery on a bystander. The voters remind it of new records anyway.
	bystanderCompareEvery = 80 * time.Second
	turnWait              = 10 * time.Second
	retryMax              = 30 * time.Second
)

// Peer is another node that can be asked.
type Peer struct {
	Process   string // its instance ID
	Node      string // its name
	Confined  bool   // the peer is a confined worker
	Confining bool   // this node is a confined worker
	Bystander bool   // that worker has no Leader or PreferLeader work, and is not next in line for any
}

// Network connects the nodes. Its methods are safe for concurrent use.
type Network interface {
	// Reachable lists the nodes that can be asked now.
	Reachable() []Peer
	// Trusted is like Reachable, but omits confined workers.
	Trusted() []Peer
	// Find returns the element of Reachable that belongs to a process.
	Find(process string) (Peer, bool)
	// FindConfined is like Find, for the confined worker with a name.
	FindConfined(node string) (Peer, bool)
	// Ask sends a message to the process and returns the answer. It fails if the transfer stops making progress.
	Ask(ctx context.Context, process string, body json.RawMessage) (json.RawMessage, error)
}

// Config is what a Replicator needs. Overflowed and Indirect are needed only with confined workers.
type Config struct {
	Node    func() string // the name of this node; a reload can change it
	History *history.DB   // has the records of this node and of all others
	Logger  hclog.Logger
	// Output returns the last output lines of a run of any node, if this node stores them.
	Output func(job, run string) ([]history.Line, error)
	// OnRemoteRecords is called with what other nodes have recorded. It must not block.
	OnRemoteRecords func(news []history.Entry)
	// Seen returns what this node tells the others about itself.
	Seen func() *history.Seen
	// Answer answers the questions of other nodes, see Replicator.Question.
	Answer func(process string, question json.RawMessage) (json.RawMessage, error)
	// Votes reports whether a process belongs to a voter. Only the copies on voters count for Replicator.Shared.
	Votes func(process string) bool
	// Compared is called when this node has received the recent records of another node: after a connection was made,
	// and then periodically. It must not block.
	Compared func(node string)
	// Overflowed is called instead of Compared for a confined worker that may have evicted records before sending them.
	Overflowed func(node string)
	// Members returns the names of the other nodes that are known to belong to the cluster. It must not call History.
	Members func() []string
	// Removed reports whether a node is no longer a member, so that its runs are lost.
	Removed func(node string) bool
	// GivenUpAfter returns a shorter silence than a day after which a run counts as lost, or 0. It may be nil.
	GivenUpAfter func(*history.Run) time.Duration
	// Indirect returns the replica IDs of the running nodes whose records arrive only through other nodes, by node name.
	Indirect func() map[string]string
	// Paused is called with new decisions on cluster-wide pauses, and with nil after a planned period has changed.
	Paused func(news []history.ClusterPause)
	// Jobs returns the names of this node's jobs, or nil until they are loaded. The old pauses of other jobs are dropped.
	Jobs func() []string
}

// Replicator exchanges records with the other nodes. Its methods are safe for concurrent use.
type Replicator struct {
	cfg    Config
	log    hclog.Logger
	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup

	changed chan struct{} // this node has recorded something
	began   time.Time
	turn    chan struct{} // holds a value while a batch of a backlog is fetched; see awaitTurn
	synced  sync.Map      // replica ID → when its records were last complete
	pauses  *pauses
	page    *pageWriter

	mu      sync.Mutex              // guards what follows
	seen    map[string]history.Seen // reports of other nodes, by process, or by node for pages
	network Network                 // nil: there is none
	peers   map[string]*peer        // by process
	// followers has the confined workers that fetch the records of each job. A job without any has no entry.
	followers map[string]map[*peer]bool

	// cached is the newest message with changes. Without it, each change would be encoded once per peer.
	cached struct {
		sync.Mutex  // separate from mu, because the DB may wait for its disk
		after, upto uint64
		room        int
		body        json.RawMessage
	}
}

// New returns a Replicator that is not connected. Stop ends it.
func New(cfg Config) *Replicator {
	r := &Replicator{
		cfg: cfg, log: cfg.Logger.Named("replication"), changed: make(chan struct{}, 1), began: time.Now(),
		seen: map[string]history.Seen{}, peers: map[string]*peer{}, turn: make(chan struct{}, 1),
		followers: map[string]map[*peer]bool{},
	}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.pauses = &pauses{db: cfg.History, onNews: r.pausesArrived, changed: r.changed}
	r.page = &pageWriter{cfg: &r.cfg, pauses: r.pauses, changed: r.changed, urgent: make(chan struct{}, 1),
		backlogs: map[string]backlog{}, orphans: map[string]orphan{}}
	r.done.Go(r.run)
	return r
}

// Stop ends the exchange. Earlier records are first sent to the nodes that respond in time.
func (r *Replicator) Stop(ctx context.Context) {
	r.Flush(ctx)
	r.cancel()
	r.done.Wait()
	r.page.essentials.offer()
	r.page.publish(true)
}

// Connect sets the network used to reach other nodes; nil disconnects.
func (r *Replicator) Connect(n Network) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.network = n
	r.listen()
}

// listen follows the changes of the DB while there is a way to send them; mu is held.
func (r *Replicator) listen() {
	var changed func()
	if board, _ := r.page.target(); r.network != nil || board != nil {
		changed = func() { notify.Send(r.changed) }
		changed()
	}
	r.cfg.History.Replica.OnChange(changed)
}

// Met schedules a comparison of records with a process, for example because a connection to it was made.
func (r *Replicator) Met(process string) { r.peer(process).refetch() }

// run sends changes to the peers and compares records with each peer in turn.
func (r *Replicator) run() {
	compare := time.NewTicker(compareEvery)
	defer compare.Stop()
	var reminded uint64 // the last change that the confined workers were told about
	var compared time.Time
	for turn := 0; ; {
		select {
		case <-r.ctx.Done():
			return
		case <-r.changed:
			for _, p := range r.trusted() {
				r.peer(p.Process).notify()
			}
			reminded = r.remindOfOwnChanges(reminded)
			delay := r.page.publish(false)
			r.page.waitAfterPage(r.ctx, max(delay, pushGap/10))
		case <-compare.C:
			if r.page.wholeDue() {
				delay := r.page.publish(true)
				r.page.waitAfterPage(r.ctx, delay)
			}
			r.page.repeatRequests()
			r.expire()
			r.pauses.prune(r.cfg.Jobs)
			r.mu.Lock()
			for _, p := range r.peers {
				p.notify() // This ends the exchange if the process is gone.
			}
			r.mu.Unlock()
			if peers := r.trusted(); len(peers) > 0 && !canWait(peers, compared) {
				r.Met(peers[turn%len(peers)].Process)
				turn++
				compared = time.Now()
			}
		}
	}
}

// canWait reports whether this node is a bystander for all voters, and has compared its records recently enough.
func canWait(voters []Peer, compared time.Time) bool {
	isBystander := !slices.ContainsFunc(voters, func(p Peer) bool { return !p.Bystander })
	return isBystander && time.Since(compared) < bystanderCompareEvery
}

// goneAfter is how long a replica must be silent before its runs count as lost. Nodes such as pods get a
// new name at each start, so no successor replaces them.
const goneAfter = 24 * time.Hour

// markSynced records that all of a node's changes have been merged. Active runs of its earlier replicas are then
// lost: a node without a data directory forgets its runs when it restarts.
func (r *Replicator) markSynced(node, replicaID string) {
	replica := r.cfg.History.Replica
	r.synced.Store(replicaID, time.Now())
	// Dropping marks during a fetch could make the fetch endless.
	for _, old := range replica.DropOldMarks(r.cfg.Members) {
		r.synced.Delete(old)
	}
	orphan := r.page.orphansByNode()[node]
	r.announceLost(replica.LoseRunsOn(node, func(_ *history.Run, runReplicaID string) bool {
		return runReplicaID != replicaID && !orphan.awaits(runReplicaID)
	}))
	own, _ := r.cfg.History.ReplicaID()
	r.announceLost(replica.LoseRunsOn(r.cfg.Node(), func(_ *history.Run, runReplicaID string) bool { return runReplicaID != own }))
}

// announceLost passes on the runs of other replicas that this node has recorded as lost.
func (r *Replicator) announceLost(lost []history.Run) {
	if len(lost) == 0 {
		return
	}
	news := make([]history.Entry, len(lost))
	for i := range lost {
		news[i].Run = &lost[i]
	}
	r.cfg.OnRemoteRecords(news)
	r.remindFollowers(news)
}

// expire marks the active runs of permanently departed nodes as lost, and also the runs that the cluster has given up.
func (r *Replicator) expire() {
	if r.cfg.Indirect != nil {
		for node, replicaID := range r.cfg.Indirect() {
			r.markSynced(node, replicaID)
		}
	}
	removed := make(map[string]bool)                // The callbacks must not be called under the DB's lock.
	silenceLimits := make(map[string]time.Duration) // by run ID
	for _, run := range r.cfg.History.ClusterStarted() {
		if r.cfg.GivenUpAfter != nil {
			silenceLimits[run.ID] = r.cfg.GivenUpAfter(&run)
		}
		if _, asked := removed[run.Node]; !asked {
			removed[run.Node] = r.cfg.Removed(run.Node)
		}
	}
	orphans := r.page.orphansByNode()
	lost := r.cfg.History.Replica.LoseRuns(func(run *history.Run, replicaID string) bool {
		if o := orphans[run.Node]; o.ReplicaID == replicaID {
			return !o.awaits(replicaID)
		}
		last := r.began
		if at, ok := r.synced.Load(replicaID); ok {
			last = at.(time.Time)
		}
		return removed[run.Node] || time.Since(last) > cmp.Or(silenceLimits[run.ID], goneAfter)
	})
	r.announceLost(lost)
}

// Synced reports whether this node has the records of all reachable nodes or, with a Board, has read all pages.
// Confined workers do not count, because they could keep this node waiting.
func (r *Replicator) Synced() bool {
	behind := slices.ContainsFunc(r.trusted(), func(other Peer) bool {
		p := r.peer(other.Process) // begins the exchange if Met was not called
		return p == nil || !p.known.Load()
	})
	board, read := r.page.target()
	return !behind && (board == nil || read)
}

// Shared returns the number of this node's newest change that the Board has stored. Without a Board, it returns the
// newest change that the given number of other voters have confirmed. See history.DB.ReplicaID for the numbers.
func (r *Replicator) Shared(peers int) uint64 {
	if upto, posted := r.page.stored(); posted {
		return upto
	}
	confirmed := []uint64{math.MaxUint64} // by this node
	trusted := r.trusted()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, other := range trusted {
		if p := r.peers[other.Process]; p != nil && r.cfg.Votes(p.process) {
			confirmed = append(confirmed, p.acked.Load())
		}
	}
	slices.Sort(confirmed)
	if peers >= len(confirmed) {
		return 0
	}
	return confirmed[len(confirmed)-1-peers]
}

// Volatile returns how many of the reachable nodes have no data directory.
func (r *Replicator) Volatile() (n int) {
	peers := r.trusted()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range peers {
		if r.seen[p.Process].Volatile {
			n++
		}
	}
	return n
}

// Hurry sends the newest records without the usual pause between messages, because another node may
// be waiting for them.
func (r *Replicator) Hurry() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.peers {
		notify.Send(p.hurry)
		p.notify()
	}
}

// storeSeen stores what another node tells about itself.
func (r *Replicator) storeSeen(from string, seen *history.Seen) {
	if seen == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen[from] = *seen
}

// connected returns the network, or nil.
func (r *Replicator) connected() Network {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.network
}

func (r *Replicator) reachable() []Peer {
	if n := r.connected(); n != nil {
		return n.Reachable()
	}
	return nil
}

// find returns the peer with a process, if it is reachable.
func (r *Replicator) find(process string) (Peer, bool) {
	if n := r.connected(); n != nil {
		return n.Find(process)
	}
	return Peer{}, false
}

// findNode returns the peer with a node name, if it is reachable.
func (r *Replicator) findNode(node string) (Peer, bool) {
	n := r.connected()
	if n == nil {
		return Peer{}, false
	}
	for _, other := range n.Trusted() {
		if other.Node == node {
			return other, true
		}
	}
	return n.FindConfined(node)
}

// ask sends a message and decodes the answer.
func (r *Replicator) ask(ctx context.Context, process string, m message) (reply, error) {
	body, err := json.Marshal(m)
	if err != nil {
		return reply{}, err
	}
	return r.send(ctx, process, body)
}

// send is ask for an encoded message.
func (r *Replicator) send(ctx context.Context, process string, body json.RawMessage) (out reply, err error) {
	n := r.connected()
	if n == nil {
		return reply{}, errors.New("this node is not connected to the others")
	}
	answer, err := n.Ask(ctx, process, body)
	if err == nil {
		err = json.Unmarshal(answer, &out)
	}
	return out, err
}
