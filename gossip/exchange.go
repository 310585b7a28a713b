package gossip

import (
	"cmp"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
)

// exchangeAttempts is how many exchanges in a row may time out before a session with a confined worker ends.
const exchangeAttempts = 3

// exchange updates the known state and writes the row. After an error the session must be closed.
//
// If many confined workers overload a voter, new sessions would overload it further. An exchange that times out is
// therefore repeated on the same session. The peer counts as unreachable meanwhile, even if it answers pings.
func (l *link) exchange() error {
	s := l.session
	for attempt := 1; ; attempt++ {
		err := l.tryExchange()
		mayRepeat := l.duplex() && !s.over() && attempt < exchangeAttempts
		readTooLate := errors.Is(err, yamux.ErrConnectionReset) // The peer resets a stream whose answer nobody reads.
		if !mayRepeat || !isTimeout(err) && !readTooLate {
			return err
		}
		l.m.table.fail(l.row, failureOf(err), l.round != nil)
		l.endRound()
		l.outages.sessionEnded(s.instance, err, time.Now())
		if timing.Sleep(s.ctx, backoff(attempt, longestPause, rand.Float64())) != nil { //nolint:gosec // jitter
			return err
		}
		l.outages.sessionOpened(s.instance, false, time.Now()) // As a new session would, this one gets longer timeouts.
	}
}

func (l *link) tryExchange() error {
	s, first := l.session, l.known.report.NodeName == ""
	if slot := l.slots().exchanges.acquire(s.ctx.Done(), slotExchange); slot != nil {
		defer slot.release()
	}
	briefBefore, began := l.known.brief, time.Now()
	if err := l.updateKnown(); err != nil {
		l.m.count("exchange", "failed")
		return err
	}
	if r := &l.known.report; l.m.cfg.Pinned != nil {
		if r.NodeName != l.name {
			return &trustError{"it has the key of " + l.name + ", but a different name"}
		}
		r.Size = 0 // All nodes share one member list, so a different size is only temporary.
	}
	l.m.count("exchange", "done")
	l.observeExchange(time.Since(began))
	l.failed = 0
	l.outages.exchanged()
	l.writeRow()
	known := l.known
	if known.brief != nil {
		l.setBystander(s, known.brief.Bystander)
	}
	if first {
		if r := &l.known.report; l.m.replica != nil && r.ElectLeader != nil && *r.ElectLeader {
			s.wg.Go(func() { l.m.sendStates(s) })
		}
	}
	needsSummaries := l.summariesWanted.Swap(false) || first || l.round != nil || !l.toConfined()
	if known.summariesOmitted && needsSummaries {
		l.fetchSummaries(s)
	}
	hasOtherJobs := briefBefore != nil && known.brief != nil && !slices.Equal(briefBefore.Keys, known.brief.Keys)
	if first || hasOtherJobs {
		l.m.cfg.Met(s.instance)
	}
	l.endRound()
	return nil
}

// writeRow compares the known state with this node's jobs, and records the result.
func (l *link) writeRow() {
	known := l.known
	r := &known.report
	own, theirs := l.m.table.jobSet(), JobSet{ID: r.JobSetID, PortableID: r.PortableID}
	if l.m.isWorker(l.name) || l.m.isWorker(l.m.cfg.NodeName) {
		theirs.AppliedID = known.appliedID
	}
	if own.matches(theirs) {
		r.JobSetID = own.ID
		if len(r.RanRebootJobs) > 0 {
			l.m.ballots.record(func(o *election.OneShots) { o.LearnRan(own.RebootKey(), r.RanRebootJobs, r.RebootHolders) })
		}
	}
	l.m.table.succeed(l.row, l.session.instance, known, l.round != nil)
}

// updateKnown brings the known state up to date, in the cheapest way that works.
func (l *link) updateKnown() (err error) {
	if l.duplex() {
		next, err := l.askState()
		if err == nil {
			l.known = next
		}
		return err
	}
	scheduled := l.round != nil
	if needsFullState := l.known.version == 0 || scheduled && l.round.whole; !needsFullState {
		if next, err := l.fetchWith(l.sendDigest); err == nil {
			if scheduled {
				l.m.count("exchange", "spared")
			}
			l.known = next
			return nil
		}
	}
	l.known, err = l.fetchWith(l.pushPull)
	return err
}

// fetch is one attempt to get a peer's state. The delegate stores the result in it, while the link waits.
type fetch struct {
	state state // initially the known state, to which a delta applies
	err   error
}

var errNoState = errors.New("the response has no state")

// fetchWith opens a stream on the link's own session, lets memberlist use it, and returns the state that the delegate
// has received on it.
func (l *link) fetchWith(use func(*memberStream) error) (state, error) {
	opened, err := l.session.begin(kindMemberlist)
	if err != nil {
		return state{}, err
	}
	f := &fetch{state: l.known, err: errNoState}
	stream := l.m.transport.newStream(opened, true, f)
	defer stream.Close()
	if err := use(stream); err != nil {
		return state{}, l.session.explain(cmp.Or(stream.err, err))
	}
	return f.state, f.err
}

// pushPull exchanges full states. Join is the only method of memberlist that starts a push/pull with a given peer.
func (l *link) pushPull(stream *memberStream) error {
	to := stream.destination()
	_, err := l.m.members.Join([]string{to.Name + "/" + to.Address()})
	if err != nil {
		// The error is shown to operators, to whom the address in it would mean nothing.
		if _, cause, found := strings.Cut(err.Error(), to.Address()+": "); found {
			return errors.New(strings.TrimSpace(cause))
		}
	}
	return err
}

// sendDigest tells the peer which version of its state is known, and waits until memberlist has read the answer.
func (l *link) sendDigest(stream *memberStream) error {
	message, err := json.Marshal(digest{Version: l.known.version, WantSummaries: l.round != nil})
	if err != nil {
		return err
	}
	_ = stream.SetDeadline(time.Now().Add(l.m.cfg.ConnectTimeout))
	if err := l.m.members.SendReliable(stream.destination(), message); err != nil {
		return err
	}
	l.m.transport.deliverStream(stream)
	<-stream.closed
	return nil
}
