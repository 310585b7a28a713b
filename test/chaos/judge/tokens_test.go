package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// fenced adds a Leader job with the tokens of a failed run, of its retry on a different node, and of the next firing.
func (w *world) fenced(first, retry, next uint64) {
	w.Jobs = append(w.Jobs, Job{Name: "fenced", Policy: Leader})
	w.Runs = append(w.Runs,
		Run{Job: "fenced", ID: "1", Node: "a", Firing: at(60), Attempt: 1, Start: at(60), Token: first},
		Run{Job: "fenced", ID: "2", Node: "b", Firing: at(60), Attempt: 2, Start: at(63), Token: retry},
		Run{Job: "fenced", ID: "3", Node: "a", Firing: at(70), Attempt: 1, Start: at(70), Token: next})
}

func TestStaleToken(t *testing.T) {
	for name, c := range map[string]struct {
		first, retry, next uint64
		upgrades, passes   bool
	}{
		"increasing tokens":                  {first: 7, retry: 8, next: 9, passes: true},
		"a retry with the same token":        {first: 7, retry: 7, next: 9},
		"a retry with a lower token":         {first: 7, retry: 6, next: 9},
		"a later firing with a lower token":  {first: 7, retry: 8, next: 6},
		"equal tokens during an upgrade":     {first: 7, retry: 7, next: 7, upgrades: true, passes: true},
		"a token that falls with an upgrade": {first: 7, retry: 7, next: 6, upgrades: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy()
			w.Setup.Rules, w.Setup.Store, w.Setup.Upgrades = []string{"stale-token"}, "etcd", c.upgrades
			w.fenced(c.first, c.retry, c.next)
			assert.Equal(t, c.passes, w.broken() == nil, "whether the rule accepts the tokens")
		})
	}
}
