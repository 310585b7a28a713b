package run

import "testing"

// A run that is cancelled right after its start must still wait for its group.
func TestGroupThatIsNewerThanTheList(t *testing.T) {
	g := groupTable{taken: sinceBoot(), living: map[int]bool{}}
	p := Start(shell("exec sleep 600"))
	defer finish(t, p)
	defer p.Cancel()
	if id := p.Identity(); !g.lives(id.PID, id.Before) {
		t.Error("the group counts as empty")
	}
}
