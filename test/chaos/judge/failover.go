package judge

import (
	"slices"
	"time"
)

const (
	// FalseAlarmDelay is how much longer gossip waits for an answer on a link that has timed out and recovered.
	FalseAlarmDelay = 7 * time.Second
	// falseAlarmWithin is the time within which a link must recover for its timeout to count as a false alarm.
	falseAlarmWithin = time.Minute
	// SlowLinkDelay is how much longer than Setup.Failover a node with slow links may keep its jobs.
	SlowLinkDelay = 24 * time.Second
	// handBack is how long a node that returns may take to get its jobs back.
	handBack = slack
)

// failover returns the time that the cluster may take to adapt when a fault begins.
func (e *Evidence) failover(f Fault) time.Duration { return e.Setup.Failover + e.detectionDelay(f) }

// detectionDelay returns how much longer than Setup.Failover the cluster may take to notice that a fault has begun.
func (e *Evidence) detectionDelay(f Fault) time.Duration {
	switch {
	case f.Delay > 0:
		return SlowLinkDelay
	case slices.ContainsFunc(e.silentLinks(f), func(l Link) bool { return e.hadFalseAlarm(l, f.From) }):
		return FalseAlarmDelay
	}
	return 0
}

// silentLinks returns the gossip links on which the nodes notice a fault only by a timeout.
func (e *Evidence) silentLinks(f Fault) (links []Link) {
	switch {
	case e.Setup.Store != "":
	case f.Kind == Cut && !f.Resets:
		return f.Links
	case f.Kind == Freeze:
		for _, frozen := range f.Nodes {
			for _, peer := range filter(e.Setup.Nodes, func(n string) bool { return n != frozen }) {
				links = append(links, LinkBetween(frozen, peer))
			}
		}
	}
	return links
}

// hadFalseAlarm reports whether a link may have timed out and recovered before an instant, and one of its agents may
// still remember that.
func (e *Evidence) hadFalseAlarm(l Link, at time.Time) bool {
	return slices.ContainsFunc(e.faults(anyNode, time.Time{}, at, Cut, Freeze), func(f Fault) bool {
		recovered := f.To.Before(at) && f.To.Sub(f.From) < falseAlarmWithin+e.Setup.Failover
		restarted := func(node string) bool {
			return slices.ContainsFunc(e.faults(node, f.To, at, downs...), func(down Fault) bool { return down.From.After(f.To) })
		}
		forgotten := restarted(l[0]) && restarted(l[1])
		return recovered && !forgotten && slices.Contains(e.silentLinks(f), l)
	})
}
