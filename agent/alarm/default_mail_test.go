package alarm

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
)

var defaultMail = ProblemSettings{IsDefault: true, Fold: true}

// announce gives all nodes the self-report of a member with an onProblem section.
func (w *problemWorld) announce(node string, section health.Section) {
	data, err := json.Marshal(health.SelfReport{OnProblem: section})
	require.NoError(w.t, err)
	for _, m := range w.nodes {
		require.NoError(w.t, m.db.SetAnnotation(history.Annotation{Kind: history.SelfReportKind, Node: node, Data: data}))
	}
}

func TestOneNodeSendsTheDefaultMail(t *testing.T) {
	w := newProblemWorld(t, "bc", defaultMail)
	w.failOn("x", "h1", "h2")
	w.expect(10*time.Minute, "b +x")
	assert.Empty(t, w.nodes[2].watcher.WhyNoAlerts())
}

func TestConfiguredReceiversReplaceTheDefaultMail(t *testing.T) {
	w := newProblemWorld(t, "abc", defaultMail)
	w.nodes[2].watcher.Apply(Settings{Problems: &ProblemSettings{}})
	w.fail("x").ReportedByHook = true
	w.expect(10*time.Minute, "c +x")
}

func TestSectionOfAnyMemberHoldsBackTheDefaultMail(t *testing.T) {
	for section, why := range map[health.Section]string{
		health.SectionWithReceivers: "c has onProblem, but is not available",
		health.SectionEmpty:         "onProblem has no receivers on c",
	} {
		t.Run(string(section), func(t *testing.T) {
			w := newProblemWorld(t, "ab", defaultMail)
			w.announce("c", section)
			w.fail("x")
			w.expect(10 * time.Minute)
			a := w.nodes[0].watcher
			assert.Contains(t, a.WhyNoAlerts(), why)
			assert.True(t, a.problems.defaultMailStandsBy(), "a stopping agent should not send the mail either")

			w.announce("c", "")
			w.expect(time.Minute, "a +x")
		})
	}
}

func TestDefaultMailOmitsWhatHooksReport(t *testing.T) {
	settings := defaultMail
	settings.HasOnTrouble = true
	w := newProblemWorld(t, "a", settings)
	w.list.Problems = []health.Problem{health.Trouble(health.CodeJobsDiffer, "", "the jobs differ")}
	failure := w.fail("x")
	failure.ReportedByHook = true
	w.expect(20 * time.Minute)

	failure.ReportedByHook = false // for example, the next run of a crontab entry has printed nothing
	w.expect(time.Minute, "a +x")
}

func TestHeartbeatWhileAProblemIsOpen(t *testing.T) {
	for name, test := range map[string]struct {
		mailers                       string
		section                       health.Section // of node c, which does not send
		refused, needsReceiver, beats bool
	}{
		"delivered mail":                    {mailers: "b", beats: true},
		"refused mail":                      {mailers: "b", refused: true},
		"no sendmail":                       {beats: true},
		"empty onProblem":                   {mailers: "b", section: health.SectionEmpty, beats: true},
		"unavailable node with onProblem":   {section: health.SectionWithReceivers},
		"requireDelivery without sendmail":  {needsReceiver: true},
		"requireDelivery with default mail": {mailers: "b", needsReceiver: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newProblemWorld(t, test.mailers, defaultMail)
			leader := w.nodes[0]
			w.enable(leader)
			leader.watcher.cfg.Problems = func(context.Context) health.List { return w.list }
			leader.watcher.Apply(Settings{Beats: true, BeatsNeedDelivery: true, BeatsNeedReceiver: test.needsReceiver})
			w.announce("c", test.section)
			w.nodes[1].slow = test.refused
			w.fail("x")
			w.sentDuring(time.Minute)
			w.beats = nil
			w.sentDuring(5 * time.Minute)
			assert.Equal(t, test.beats, len(w.beats) > 0, "whether there are heartbeats")
		})
	}
}
