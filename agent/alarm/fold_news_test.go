package alarm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
)

// failWith makes the job x fail on some hosts with an error line, which replaces their earlier error.
func (w *problemWorld) failWith(line string, hosts ...string) {
	w.recoverOn(hosts...)
	w.failOn("x", hosts...)
	for i := len(w.list.Problems) - len(hosts); i < len(w.list.Problems); i++ {
		w.list.Problems[i].Group = line
		w.list.Problems[i].LastLines = []string{line}
	}
}

// openedAlerts lets time pass, and counts the lists that have opened an alert for the job x.
func (w *problemWorld) openedAlerts(d time.Duration) (opened int) {
	for _, list := range w.sentDuring(d) {
		if slices.Contains(strings.Fields(list), "+x") {
			opened++
		}
	}
	return opened
}

func TestDifferentErrorOpensAnAlert(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failWith("harmless", "h1", "h2", "h3")
	w.expect(30*time.Second, "a +x")
	first := w.newest().Key
	w.failWith("corrupt", "h4")
	w.expect(4 * time.Minute)
	w.expect(time.Minute, "a +x")
	second := w.newest().Key
	assert.NotEqual(t, first, second, "key of the second alert")
	assert.Equal(t, "on h4: exited with code 1. Other alerts are open for 3 more hosts", w.newest().Cause, "cause")
	assert.Equal(t, []string{"corrupt"}, w.newest().LastLines, "error lines")

	w.failWith("harmless", "h5")
	w.expect(30*time.Second, "a *x")
	assert.Equal(t, first, w.newest().Key, "a host should join the alert that has its error")

	w.recoverOn("h4")
	w.expect(time.Minute, "a -x")
	assert.Equal(t, second, w.newest().Key, "key of the recovery")
}

func TestNewsNamesTheNewErrorFirst(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failWith("harmless", "h1")
	w.expect(30*time.Second, "a +x")
	w.failWith("harmless", "h2", "h3")
	w.failWith("corrupt", "h4")
	w.expect(5*time.Minute, "a +x")
	assert.Equal(t, "3 hosts (h4, h2, h3). 2 different errors: [1 host] on h4: exited with code 1: corrupt; "+
		"[2 hosts] on h2: exited with code 1: harmless. Other alerts are open for 1 more host", w.newest().Cause)
}

func TestErrorThatEndsBeforeItsAlertIsStillSent(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failWith("harmless", "h1", "h2")
	w.expect(30*time.Second, "a +x")
	w.failWith("corrupt", "h3")
	w.expect(time.Minute)
	w.recoverOn("h3")
	w.expect(4*time.Minute, "a +x")
	assert.Equal(t, []string{"corrupt"}, w.newest().LastLines, "error lines")
	w.expect(time.Minute, "a -x")
}

func TestChangedErrorReplacesTheAlert(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failWith("harmless", "h1", "h2")
	w.expect(10*time.Minute, "a +x")
	first := w.newest().Key
	w.failWith("corrupt", "h1", "h2")
	w.expect(30*time.Second, "a +x", "a -x")
	assert.Equal(t, first, w.newest().Key, "key of the resolved alert")
	assert.Equal(t, health.EndReplaced, w.notifications[0].Ending, "ending")

	for _, line := range []string{"harmless", "corrupt"} {
		w.failWith(line, "h1", "h2")
		w.expect(10 * time.Minute)
	}
	w.recoverOn("h1", "h2")
	w.expect(time.Minute, "a -x")
	assert.Empty(t, w.nodes[0].db.Alarms.Select(isOpenProblem), "open records")
}

func TestToleratedErrorIsNoNews(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failWith("harmless", "h1")
	w.expect(30*time.Second, "a +x")
	w.failWith("corrupt", "h1")
	w.list.Problems[0].RetryAhead = true
	w.expect(10 * time.Minute)
}

func TestTwiceTheFewestHostsOpenAnAlert(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failOn("x", "h1", "h2", "h3", "h4", "h5")
	w.expect(30*time.Second, "a +x")
	w.recoverOn("h3", "h4", "h5")
	w.expect(5 * time.Minute)
	w.failOn("x", "h6")
	w.expect(30*time.Second, "a *x")
	w.failOn("x", "h7")
	w.expect(30*time.Second, "a +x")
	assert.Equal(t, []string{"h6", "h7"}, w.newest().Hosts, "hosts of the new alert")

	w.failOn("x", "h8", "h9", "h10")
	w.expect(6*time.Minute, "a *x")
}

func TestReminderDoesNotUseUpTheNews(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{RemindAfter: 3 * time.Minute})
	w.failOn("x", "h1")
	w.expect(30*time.Second, "a +x")
	w.failOn("x", "h2")
	w.expect(5*time.Minute, "a *x", "a +x")
}

func TestNewsWaitsForALongerGroup(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{Group: 10 * time.Minute})
	w.failWith("harmless", "h1")
	w.expect(30*time.Second, "a +x")
	w.failWith("corrupt", "h1")
	w.expect(9 * time.Minute)
	w.expect(90*time.Second, "a +x", "a -x")
}

func TestNewsSurvivesItsSender(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failWith("harmless", "h1", "h2")
	w.expect(30*time.Second, "a +x")
	w.failWith("corrupt", "h3")
	w.expect(time.Minute)
	w.nodes[0].up = false
	w.expect(4*time.Minute, "b +x")
}

func TestErrorsOfSingleHostsOpenFewAlerts(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	var hosts []string
	for i := range 20 {
		hosts = append(hosts, fmt.Sprint("h", i))
	}
	w.failWith("harmless", hosts...)
	w.expect(30*time.Second, "a +x")

	opened := 0
	for _, host := range hosts[:8] {
		w.failWith("own-"+host, "new-"+host)
		opened += w.openedAlerts(6 * time.Minute)
	}
	assert.Equal(t, maxErrorAlerts, opened, "alerts for eight errors")

	w.failWith("corrupt", hosts[:2]...)
	assert.Equal(t, 1, w.openedAlerts(time.Minute), "alerts for an error of two hosts")
}

func TestErrorThatKeepsChangingOpensFewAlerts(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	opened := 0
	for i := range maxSharedErrorAlerts + 4 {
		w.failWith(fmt.Sprint("error", i), "h1", "h2")
		opened += w.openedAlerts(6 * time.Minute)
	}
	assert.Equal(t, 1+maxSharedErrorAlerts, opened)
}

func TestMissingHostsThatDoubleOpenAnAlert(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.lose(health.Membership{}, "h1")
	w.expect(6*time.Minute, "a +")
	w.lose(health.Membership{}, "h2", "h3")
	w.expect(6*time.Minute, "a +")
	assert.Equal(t, "2 hosts do not answer", w.newest().Title(), "title")
	assert.Equal(t, api.CodeMemberMissing, w.newest().Code, "code")
}

func TestReplacedAlertAcceptsNoHosts(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failOn("x", "h1")
	w.expect(30*time.Second, "a +x")
	w.nodes[0].slow = true // so that the replaced alert stays open
	w.onProblem.Fold = false
	w.expect(10*time.Second, "a +x")

	w.onProblem.Fold = true
	w.failOn("x", "h2")
	w.expect(30*time.Second, "a +x")
}

func TestExceptedJobOpensNoFurtherAlerts(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failWith("harmless", "h1")
	w.expect(30*time.Second, "a +x")
	w.onProblem.Except = []string{"x"}
	w.failWith("corrupt", "h1")
	w.expect(10 * time.Minute)
	w.onProblem.Fold = false
	w.expect(10 * time.Minute)
}
