package core

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// The transcripts in testdata are the specification of this package. testdata/README.md explains them.
func TestTranscripts(t *testing.T) {
	for _, dir := range []string{"testdata/rules", "testdata/failures", "testdata/stories"} {
		datadriven.Walk(t, dir, func(t *testing.T, path string) {
			w := newWorld(t)
			datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string { return w.run(d.Input) })
		})
	}
}

// Each rule has a transcript with its name, which fails once the rule is switched off.
func TestEachRuleIsNeededByItsTranscript(t *testing.T) {
	for i, rule := range slices.Clone(backlogRules) {
		backlogRules[i].apply = func(trimmer) {}
		wantFailure(t, rule.name)
		backlogRules[i] = rule
	}
	for i, rule := range slices.Clone(endRules) {
		endRules[i].check = func(*candidate) verdict { return undecided }
		wantFailure(t, rule.name)
		endRules[i] = rule
	}
	for i, rule := range slices.Clone(waitRules) {
		waitRules[i].check = func(*candidate) bool { return false }
		wantFailure(t, rule.name)
		waitRules[i] = rule
	}
}

func wantFailure(t *testing.T, rule string) {
	t.Helper()
	text, err := os.ReadFile("testdata/rules/" + rule + ".txt")
	if err != nil {
		t.Errorf("rule %s needs a transcript: %v", rule, err)
		return
	}
	w, failed := newWorld(t), false
	datadriven.RunTestFromString(t, string(text), func(_ *testing.T, d *datadriven.TestData) (expected string) {
		defer func() {
			if recover() != nil { // Later rules may rely on the one that is off.
				failed = true
			}
			expected = d.Expected
		}()
		failed = failed || strings.TrimSpace(w.run(d.Input)) != strings.TrimSpace(d.Expected)
		return d.Expected
	})
	if !failed {
		t.Errorf("the transcript of %s passes without that rule", rule)
	}
}
