package judge

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// leftAlone kills nodes b and c at the given second, and removes the run of the PreferLeader job.
func (w *world) leftAlone(from float64) *world {
	w.Setup.Rules = []string{"lost-in-wait"}
	w.Jobs[slices.IndexFunc(w.Jobs, func(j Job) bool { return j.Name == "prefer" })].Deadline = 30 * time.Second
	return w.erase("prefer").fault(Kill, from, 100, "b").fault(Kill, from, 100, "c")
}

func TestLostInWait(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		passes bool
	}{
		"a crash":                     {func(w *world) { w.leftAlone(55).fault(Kill, 63, 64, "a") }, false},
		"a long stop":                 {func(w *world) { w.leftAlone(55).fault(Stop, 63, 99, "a") }, false},
		"a crash until the deadline":  {func(w *world) { w.leftAlone(55).fault(Kill, 63, 89, "a") }, true},
		"an outage that is too young": {func(w *world) { w.leftAlone(59).fault(Kill, 61, 62, "a") }, true},
		"an agent that was down":      {func(w *world) { w.leftAlone(50).fault(Stop, 58, 62, "a") }, true},
	} {
		w := healthy()
		c.change(w)
		assert.Equal(t, c.passes, w.broken() == nil, "whether the rule accepts %s", name)
	}
}

func TestPreferLeaderRepeatsOnlyIfTheNodesHaveNotMet(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		passes bool
	}{
		"a node that goes down before the others return": {func(w *world) { w.fault(Kill, 40, 75, "b", "c").fault(Kill, 74, 90, "a") }, true},
		"a node that goes down after the others return":  {func(w *world) { w.fault(Kill, 40, 65, "b", "c").fault(Kill, 74, 90, "a") }, false},
		"a node that stays up":                           {func(w *world) { w.fault(Kill, 40, 75, "b", "c") }, false},
		"a node that had a majority":                     {func(w *world) { w.fault(Kill, 40, 75, "b").fault(Kill, 74, 90, "a") }, false},
	} {
		w := healthy()
		c.change(w)
		w.run("prefer", "b", 60, 1, 76, 0)
		assert.Equal(t, c.passes, len(preferLeaderTwice(&w.Evidence).Findings) == 0, "whether the rule accepts a second run after %s", name)
	}
}

func TestForbidSkipsWhileANodeThatIsCutOffOrFrozenMayHoldAGrant(t *testing.T) {
	for name, c := range map[string]struct {
		cut, recorded float64
		mayBeSkipped  bool
	}{
		"a cut during the write":        {60.1, 131, true},
		"a cut before the firing":       {55, 131, false},
		"a record before the cut's end": {60.1, 70, false},
	} {
		for _, w := range []*world{healthy().fault(Cut, c.cut, 130, "c"), healthy().fault(Freeze, c.cut, 130, "c")} {
			w.erase("forbid").miss("forbid", "")
			w.Shown["forbid"].Missed[0].At.Time = at(c.recorded)
			assert.Equal(t, c.mayBeSkipped, w.mayBeForbidden(w.job("forbid"), at(120)), "whether the next firing may be skipped after %s (%s)", name, w.lastFault().Kind)
		}
	}
}

func TestConfinedWorkersMayRepeatAFiringOnlyWithoutAnyVoter(t *testing.T) {
	for name, c := range map[string]struct {
		stopped   []string
		mayRepeat bool
	}{
		"all voters": {[]string{"a", "b", "c"}, true},
		"two voters": {[]string{"a", "b"}, false},
	} {
		w := healthy().fault(Stop, 50, 70, c.stopped...)
		w.Setup.Confined = []string{"w1", "w2"}
		first, second := Run{Node: "w1", Firing: at(60), Start: at(60)}, Run{Node: "w2", Firing: at(60), Start: at(60.1)}
		assert.Equal(t, c.mayRepeat, w.mayRepeat(first, second), "whether the firing may run twice after %s have stopped", name)
	}
}

func TestForbidSkipsUntilTheNodeOfALostRunHasHadAMajority(t *testing.T) {
	for cut, mayBeSkipped := range map[float64]bool{101: true, 118: false} {
		w := healthy().erase("forbid")
		w.To = at(150)
		w.run("forbid", "c", 60, 1, 60, 0)
		w.fault(Kill, 60, 70, "c").fault(Kill, 65, 100, "a", "b").fault(Cut, cut, 130, "c")
		assert.Equal(t, mayBeSkipped, w.mayBeForbidden(w.job("forbid"), at(120)), "whether a firing may be skipped after a cut at %v", cut)
	}
}

func TestManualSuccessReachesTheOwnerLaterThroughAStore(t *testing.T) {
	for _, c := range []struct {
		store        string
		started      float64
		mayBeSkipped bool
	}{{"", 56, false}, {"etcd", 56, true}, {"etcd", 54, false}} {
		w := healthy().erase("careful").careful(1)
		w.Setup.Store = c.store
		w.run("careful", "b", 0, 1, c.started, 0)
		assert.Equal(t, c.mayBeSkipped, w.mayFollowFailure(w.job("careful"), at(60)), "whether the firing may be skipped with %+v", c)
	}
}

func TestLossNeedsNoReportOnlyIfASuccessWasWipedAtOnce(t *testing.T) {
	for _, c := range []struct {
		exit        int
		wiped       float64
		needsReport bool
	}{{0, 61.1, false}, {1, 61.1, true}, {0, 65, true}} {
		w := healthy().erase("tick")
		w.run("tick", "a", 60, 1, 60, c.exit)
		w.lose("tick").fault(Wipe, c.wiped, 70, "a")
		assert.Equal(t, c.needsReport, w.runNeedsReport(w.job("tick"), w.Shown["tick"].Runs[0]), "whether a report is needed with %+v", c)
	}
}

func TestReplaceMaySkipAFiringOnlyIfTheJobHasReturnedToAnUndrainedNode(t *testing.T) {
	for undrained, mayBeSkipped := range map[float64]bool{50: false, 59: true, 70: false} {
		w := healthy().erase("replace")
		w.run("replace", "b", 57, 1, 57, 0)
		w.Runs[len(w.Runs)-1].End = at(63)
		w.run("replace", "b", 66, 1, 66, 0)
		w.drain("a")
		w.Requests = append(w.Requests, Request{Action: Undrain, Target: "a", Sent: at(undrained), Done: at(undrained)})
		assert.Equal(t, mayBeSkipped, w.mayBeReplaced(w.job("replace"), at(60)), "whether the firing may be skipped after an undrain at %v", undrained)
	}
}

func TestOnlyTheFirstStartsOnAHungDiskCanPassAShortDeadline(t *testing.T) {
	for _, c := range []struct {
		from, to  float64
		deadline  time.Duration
		mayBeLate bool
	}{{58, 70, diskWait, true}, {50, 70, diskWait, false}, {58, 63, diskWait, false}, {58, 80, 2 * diskWait, false}} {
		w := healthy().fault(DiskHang, c.from, c.to, "a")
		assert.Equal(t, c.mayBeLate, w.awaitsDiskTooLong(Job{Deadline: c.deadline}, at(60), "a"), "whether the firing may be late with %+v", c)
	}
}

func TestResultBehindACutMayBeShownAsLostUntilItsNodeReturns(t *testing.T) {
	for crashed, passes := range map[float64]bool{65: true, 69: false} {
		w := healthy().lose("tick").fault(Cut, 61.5, 66, "a").fault(PowerOff, crashed, 80, "a")
		assert.NotEmpty(t, falseRecord(&w.Evidence).Findings, "findings if the record has only left the history")

		w.Final = map[string]map[string]Records{"a": healthy().Shown, "b": healthy().Shown, "c": healthy().Shown}
		w.Shown["tick"] = Records{Runs: append(w.Shown["tick"].Runs, healthy().Shown["tick"].Runs[0])}
		assert.Equal(t, passes, falseRecord(&w.Evidence).Findings == nil, "whether the rule accepts the loss after a crash in second %g", crashed)
	}
}

func TestLossNeedsNoReportIfItsNodeFreezesWhileItDeliversTheReport(t *testing.T) {
	for frozen, passes := range map[float64]bool{70: true, 75: false} {
		w := healthy().lose("tick").fault(Kill, 60.5, 70, "a").fault(Freeze, frozen, 95, "a")
		w.Reports = w.Reports[1:]
		assert.Equal(t, passes, missingReport(&w.Evidence).Findings == nil, "whether the rule accepts a freeze from second %g", frozen)
	}
}

func TestSuccessOfAnOlderFiringEndsNoRetry(t *testing.T) {
	for firing, passes := range map[float64]bool{30: true, 0: false, 61: false} {
		w := healthy().erase("flaky")
		w.run("flaky", "a", 60, 1, 60, 1)
		w.run("flaky", "a", firing, 1, 62, 0)
		w.run("flaky", "a", 60, 2, 67, 0)
		assert.Equal(t, passes, wrongRetry(&w.Evidence).Findings == nil, "whether the rule accepts the retry after a success of firing %g", firing)
	}
}
