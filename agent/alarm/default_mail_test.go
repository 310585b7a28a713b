package alarm

import (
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
