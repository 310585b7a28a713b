package ledger

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Size limits in bytes of JSON. The network rejects messages above 900,000 bytes, and would reject every
// retry too.
const (
	maxBody    = 800_000
	maxState   = 700_000 // of the pauses and owed firings in a message
	minChanges = 20_000  // room for changes beside them
	maxEntry   = 150_000 // fits beside them too, and is more than a run with the longest texts and output
)

// size returns the length of a value as JSON. Encoding errors are reported when it is sent.
func size(value any) int {
	data, _ := json.Marshal(value)
	return len(data)
}

// truncate returns the first items of a list that fit into limit bytes of JSON. It skips an item that would
// not even fit alone.
func truncate[T any](list []T, limit int) (kept []T) {
	room := limit
	for i := range list {
		n := size(&list[i]) + len(",")
		if n > limit {
			continue
		}
		if room -= n; room < 0 {
			break
		}
		kept = append(kept, list[i])
	}
	return kept
}

// pauses returns the cluster pauses that fit into three quarters of limit bytes: first the active ones, then
// recent resumes, each the newest first. The store never deletes ended pauses, so those decided over an
// hour ago come last and fill only the first quarter.
func (l *Ledger) pauses(limit int) []history.ClusterPause {
	all, now := slices.DeleteFunc(l.cfg.Store.ClusterPauses(), malformedPause), time.Now()
	slices.SortStableFunc(all, func(a, b history.ClusterPause) int { return a.Since.Compare(b.Since) })
	var active, recent, ended []history.ClusterPause
	pattern := false // a resume after an active pattern exempts its job
	for _, p := range all {
		p.Pause = p.Shortened()
		switch {
		case !p.Over && p.Active(now):
			active, pattern = append(active, p), pattern || p.Pattern
		case pattern && p.Over, now.Sub(p.Since) < time.Hour, l.outdatedElsewhere(p.Job):
			recent = append(recent, p)
		default:
			ended = append(ended, p)
		}
	}
	current := slices.Concat(recent, active)
	slices.Reverse(current)
	slices.Reverse(ended)
	current = truncate(current, limit*3/4)
	return append(current, truncate(ended, limit/4-size(current))...)
}

// noteOutdated notes which pauses of another node have ended, so that the next message says so.
func (l *Ledger) noteOutdated(theirs []history.ClusterPause) {
	active, now := make(map[string]bool), time.Now()
	for _, p := range theirs {
		active[p.Job] = !p.Over && p.Active(now)
	}
	for _, p := range l.cfg.Store.ClusterPauses() {
		if active[p.Job] && (p.Over || !p.Active(now)) && !l.outdatedElsewhere(p.Job) {
			l.outdated.Store(p.Job, now)
			notify.Send(l.changed)
		}
	}
}

func (l *Ledger) outdatedElsewhere(job string) bool {
	at, ok := l.outdated.Load(job)
	return ok && time.Since(at.(time.Time)) < time.Minute
}

// hasRoomFor reports whether all active pauses and a new one fit into half of a message. Otherwise a new node
// might not receive the oldest. The rest of their room is for patterns and resumes, which are never refused.
func (l *Ledger) hasRoomFor(pause history.Pause) bool {
	limit, now := maxState, time.Now()
	if _, board := l.links(); board != nil {
		limit = cmp.Or(board.PageLimit(), limit)
	}
	active := slices.DeleteFunc(l.cfg.Store.ClusterPauses(), func(p history.ClusterPause) bool {
		return p.Over || !p.Active(now) || p.Job == pause.Job
	})
	for i := range active {
		active[i].Pause = active[i].Shortened()
	}
	return size(active)+size(pause) <= limit/2
}

// state returns what nodes compare besides their records, within maxState.
func (l *Ledger) state() ([]history.ClusterPause, *history.Seen) {
	pauses := l.pauses(maxState)
	return pauses, shortened(l.cfg.Seen(), maxState-size(pauses))
}

// shortened returns a copy of seen whose lists take at most limit bytes.
func shortened(seen *history.Seen, limit int) *history.Seen {
	short := *seen
	if old := seen.Legacy; old != nil {
		short.Legacy = &history.Legacy{Until: old.Until, Owed: truncate(old.Owed, limit)}
	}
	return &short
}

// batch returns changes of any origin, also encoded as a message of at most limit bytes or one entry. It
// leaves out entries that other nodes would reject, because they would block all later ones.
func (l *Ledger) batch(origin string, after uint64, limit int) (history.Batch, json.RawMessage, error) {
	for estimate := limit; ; estimate /= 2 { // escaped output can be larger than the store estimates
		b := l.cfg.Store.Batch(origin, after, estimate)
		if b.Node == "" {
			b.Node = l.cfg.Node()
		}
		b.Entries = slices.DeleteFunc(b.Entries, malformedEntry)
		body, err := json.Marshal(message{Changes: &b})
		if len(b.Entries) == 1 && len(body) > limit && size(b.Entries) > maxEntry {
			l.log.Warn("a record is too large to be shared with other nodes", "number", b.Entries[0].Number, "bytes", len(body))
			b.Entries = nil
			body, err = json.Marshal(message{Changes: &b})
		}
		if len(body) <= limit || len(b.Entries) <= 1 {
			return b, body, err
		}
	}
}
