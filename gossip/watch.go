package gossip

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"maps"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
)

// watcher reacts to each new view of a Manager.
type watcher struct {
	m       *Manager
	log     hclog.Logger
	holders atomic.Pointer[map[core.Holder]string] // see Manager.Heard

	// What was logged last. Only run uses these.
	quorate    bool
	leading    bool
	leader     string
	conflict   string
	peers      map[string]loggedPeer // by host
	degenerate bool
}

// run signals Updates and logs what changes from view to view.
func (w *watcher) run(ctx context.Context) {
	m := w.m
	for {
		changed := m.table.changed()
		v := m.View()
		w.collectHolders(v)
		if m.replica != nil {
			notify.Send(m.replica.viewChanged)
		}
		notify.Send(m.updates)
		if p := m.cfg.Pinned; p != nil {
			p.Roster.Changed()
		}
		w.logChanges(v)
		_ = timing.Sleep(ctx, perExtraPeers(m.dialledPeers(), viewGap))
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

// collectHolders collects the holders of this node, and of the members that its peers report.
func (w *watcher) collectHolders(v *election.View) {
	holders := map[core.Holder]string{w.m.cfg.Holder: w.m.cfg.NodeName}
	for _, p := range v.Peers() {
		for _, member := range p.Members {
			holders[core.Holder(member.Holder)] = member.NodeName
		}
	}
	maps.DeleteFunc(holders, func(h core.Holder, _ string) bool { return h == 0 })
	w.holders.Store(&holders)
}

type loggedPeer struct {
	status election.Status
	text   string // election.Peer.LastError
	tooOld bool
	skewed bool // its clock was warned about
}

// logChanges logs the differences from the previous view.
func (w *watcher) logChanges(v *election.View) {
	w.logPeers(v)
	w.logConflicts(v)
	if v.ElectLeader() {
		w.logElection(w.m.cfg.Effective(v))
	}
}

func (w *watcher) logElection(v *election.View) {
	if q := v.Quorate(); q != w.quorate {
		w.quorate = q
		if q {
			w.log.Info("quorum reached", "agreeing", v.Agreeing(), "quorum", v.Quorum(), "size", v.Size())
		} else {
			w.log.Warn("quorum lost: Leader jobs stand down", "agreeing", v.Agreeing(), "quorum", v.Quorum(), "size", v.Size())
		}
	}
	if v.Distribution() != election.SingleLeader {
		return
	}
	leader, leading := v.Leader(), v.IsLeader()
	if leading != w.leading {
		w.leading = leading
		if leading {
			w.log.Info("this node leads now")
		} else {
			w.log.Warn("this node no longer leads", "leader", leader)
		}
	} else if leader != w.leader && leader != "" && !leading {
		w.log.Info("another node leads", "leader", leader)
	}
	w.leader = leader
}

func (w *watcher) logConflicts(v *election.View) {
	text := v.Conflicts().String()
	switch {
	case text == w.conflict:
	case text != "":
		w.log.Error("conflict: Leader jobs stand down", "conflict", text)
	default:
		w.log.Info("conflict resolved")
	}
	w.conflict = text
}

func (w *watcher) logPeers(v *election.View) {
	peers, logged := v.Peers(), make(map[string]loggedPeer, len(v.Peers()))
	listed := false
	for i := range peers {
		p := &peers[i]
		if p.Indirect {
			continue // The voters log these peers. Otherwise every worker would log every other worker.
		}
		listed = listed || p.Status == election.StatusSelf
		before := w.peers[p.Host]
		logged[p.Host] = loggedPeer{p.Status, p.LastError, p.TooOld, w.logClock(p, before.skewed)}
		was := cmp.Or(before.status, election.StatusUnknown)
		// A certificate may be replaced by one that is wrong in another way.
		isUntrustedAnew := p.Status == election.StatusUntrusted && p.LastError != before.text
		if p.Status == was && p.TooOld == before.tooOld && !isUntrustedAnew {
			continue
		}
		args := []any{"peer", p.Host, "node", p.NodeName, "status", string(p.Status), "before", string(was)}
		if p.LastError != "" {
			args = append(args, "error", p.LastError)
		}
		switch p.Status {
		case election.StatusUntrusted, election.StatusUnreachable, election.StatusDrifted, election.StatusConflict:
			w.log.Warn("peer status changed", args...)
		case election.StatusSelf:
			w.log.Info("ignoring a configured peer that is this node itself", args...)
		default:
			w.log.Info("peer status changed", args...)
		}
	}
	degenerate := listed && v.ElectLeader() && v.Size() == 2
	if degenerate && !w.degenerate {
		w.log.Warn("the peer list names this node itself: the cluster has two nodes, and if either fails no Leader job runs anywhere; remove the entry and add a node")
	}
	w.peers, w.degenerate = logged, degenerate
}

// logClock logs when a peer's clock offset exceeds the limit and when it recovers. It logs nothing while
// the offset cannot be measured. It returns whether a warning is in effect.
func (w *watcher) logClock(p *election.Peer, warned bool) bool {
	if p.Skew == nil || p.Skew.Excessive == warned {
		return warned
	}
	args := []any{"peer", p.Host, "node", p.NodeName, "ahead", p.Skew.Ahead.Round(time.Microsecond), "within", p.Skew.Error.Round(time.Microsecond)}
	if p.Skew.Excessive {
		w.log.Warn(fmt.Sprintf("clock skew with peer is too large: Leader jobs need clocks within %v of each other", election.ClockSkew), args...)
	} else {
		w.log.Info("clock skew with peer is within the limit again", args...)
	}
	return !warned
}

// traceLogger logs the output of a library at trace level. This package logs the relevant events itself,
// and many errors of the libraries are harmless here.
func traceLogger(l hclog.Logger) *log.Logger { return log.New(traceWriter{l}, "", 0) }

type traceWriter struct{ log hclog.Logger }

func (w traceWriter) Write(b []byte) (int, error) {
	if w.log.IsTrace() {
		w.log.Trace(sanitize(strings.TrimSpace(string(b))))
	}
	return len(b), nil
}
