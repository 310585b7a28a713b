package judge

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func TestSkipNeedsARecordAndATrueReason(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		broken []string
	}{
		"a recorded skip in a pause":  {func(w *world) { w.pause("tick").skip("tick", skipPaused) }, nil},
		"a pause without a record":    {func(w *world) { w.pause("tick") }, []string{UnrecordedFiring, NotRun}},
		"a miss in place of a skip":   {func(w *world) { w.pause("tick").miss("tick", "") }, []string{NotRun}},
		"a skip without a pause":      {func(w *world) { w.skip("tick", skipPaused) }, []string{WrongSkip}},
		"a pause of a different job":  {func(w *world) { w.pause("all").skip("tick", skipPaused) }, []string{WrongSkip}},
		"a skip for the wrong reason": {func(w *world) { w.pause("tick").skip("tick", skipRunning) }, []string{WrongSkip}},
		"a wrong skip in an outage":   {func(w *world) { w.skip("tick", skipLastFailed).fault(Kill, 50, 70, "a", "b") }, []string{WrongSkip}},
		"a move without a reload":     {func(w *world) { w.moved("tick") }, []string{WrongSkip}},

		"no record after a crash":        {func(w *world) { w.pause("tick").fault(Kill, 60.1, 70, "a") }, []string{UnrecordedFiring}},
		"a record that was wiped":        {func(w *world) { w.pause("tick").fault(Wipe, 60.1, 70, "a") }, nil},
		"a wipe without a pause":         {func(w *world) { w.fault(Wipe, 60.1, 70, "a") }, []string{UnrecordedFiring}},
		"a wipe after the record's copy": {func(w *world) { w.pause("tick").fault(Wipe, 70, 80, "a") }, []string{UnrecordedFiring, NotRun}},
		"a record on a hung disk":        {func(w *world) { w.pause("tick").fault(DiskHang, 59, 70, "a").fault(Kill, 65, 75, "a") }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy().erase("tick")
			w.Setup.Rules = []string{UnrecordedFiring, WrongSkip, NotRun}
			c.change(w)
			assert.Equal(t, c.broken, w.broken(), "broken rules")
		})
	}
}

func TestEachNodeNeedsItsOwnSkipOfAnEveryNodeJob(t *testing.T) {
	w := healthy().pause("every").skip("every", skipPaused)
	w.Jobs = []Job{{Name: "every", Policy: EveryNode, Period: time.Minute, Nodes: []string{"a", "b"}}}
	if found := unrecordedFiring(&w.Evidence).Findings; assert.Len(t, found, 1, "findings") {
		assert.Equal(t, "b", found[0].Node, "the node without a record")
	}
	for node, firings := range map[string][]time.Time{"a": nil, "b": {at(60)}, "c": nil} {
		assert.Equal(t, firings, w.SkipsToAskFor(w.Jobs[0], node, w.From, w.To), "the firings to ask %s about", node)
	}
}

func TestFiringThatANodeLeavesToOthersIsNotSkipped(t *testing.T) {
	for code, isSkip := range map[string]bool{"paused": true, "running": true, "not-leader": false, "no-quorum": false} {
		assert.Equal(t, isSkip, IsSkip(api.Decision{Outcome: "skipped", Code: code}), "whether %s is a skip", code)
	}
	assert.False(t, IsSkip(api.Decision{Outcome: "missed", Code: "removed"}), "whether a miss is a skip")
}
