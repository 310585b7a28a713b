package history

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// crontabNode is a node with one crontab, whose lines are written as single letters.
type crontabNode struct {
	*DB
	lines string
}

func newCrontabNode(lines string) *crontabNode {
	n := &crontabNode{DB: NewMemoryWith(DefaultLimits(), func() time.Time { return minute(10) })}
	n.load(lines)
	return n
}

func (n *crontabNode) nameOf(entry rune) string {
	return fmt.Sprint("crontab:", strings.IndexRune(n.lines, entry)+1)
}

func (n *crontabNode) load(lines string) {
	n.lines = lines
	var entries []CrontabEntry
	for _, entry := range lines {
		entries = append(entries, uniqueEntry(n.nameOf(entry), string(entry)))
	}
	n.SetEntries(entries, nil)
}

// uniqueEntry returns an entry whose program no other entry has.
func uniqueEntry(name, program string) CrontabEntry {
	return CrontabEntry{Name: name, ID: program, Command: program, Exact: program + " daily", Position: name + program}
}

func (n *crontabNode) expectPaused(t *testing.T, entries string) {
	t.Helper()
	for _, entry := range n.lines {
		if _, paused := n.Pause(n.nameOf(entry)); paused != strings.ContainsRune(entries, entry) {
			t.Errorf("in %s, paused is %t for %c", n.lines, paused, entry)
		}
	}
}

func TestPausesFollowTheirEntries(t *testing.T) {
	n := newCrontabNode("abcde")
	must(t, n.Pauses.Set(Pause{Job: n.nameOf('a'), Since: minute(1)}))
	must(t, n.Pauses.Set(Pause{Job: n.nameOf('b'), Since: minute(1)}))
	decide(t, n.DB, n.nameOf('c'), 1, 60)
	decide(t, n.DB, n.nameOf('d'), 1, 60)
	decide(t, n.DB, n.nameOf('e'), 2, 2)
	for _, lines := range []string{"badce", "xbadce", "exyz", "", "edcba"} {
		n.load(lines)
		n.expectPaused(t, "abcd")
	}
}

func TestPausesAmongNodesWithDifferentCrontabs(t *testing.T) {
	old, edited := newCrontabNode("ab"), newCrontabNode("xab")
	expectOnBoth := func(paused string) {
		t.Helper()
		edited.Pauses.Merge(old.Pauses.Cluster())
		old.Pauses.Merge(edited.Pauses.Cluster())
		old.expectPaused(t, paused)
		edited.expectPaused(t, paused)
	}
	decide(t, old.DB, old.nameOf('a'), 1, 60)
	expectOnBoth("a")
	decide(t, edited.DB, edited.nameOf('x'), 2, 60)
	expectOnBoth("ax")
	decide(t, edited.DB, edited.nameOf('a'), 3, 3)
	expectOnBoth("x")
	old.load(edited.lines)
	expectOnBoth("x")
}

// A new pod has never seen the line that was paused.
func TestNewNodeGivesAPauseToTheLineAtItsPosition(t *testing.T) {
	old, fresh := newCrontabNode("a"), newCrontabNode("")
	decide(t, old.DB, "crontab:1", 1, 60)
	edited := uniqueEntry("crontab:1", "a")
	edited.ID, edited.Command, edited.Exact = "a -v", "a -v", "a -v daily"
	fresh.SetEntries([]CrontabEntry{edited}, nil)
	fresh.Pauses.Merge(old.Pauses.Cluster())
	if _, paused := fresh.Pause("crontab:1"); !paused {
		t.Error("the edited line runs, want it to be paused")
	}
}
