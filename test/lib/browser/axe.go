package browser

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// axePath is where "make uitools" puts axe-core, below the root of the module.
const axePath = "tools/ui/node_modules/axe-core/axe.min.js"

// Finding is an accessibility violation reported by axe-core.
type Finding struct {
	ID     string `json:"id"`
	Impact string `json:"impact"` // minor, moderate, serious or critical
	Help   string `json:"help"`
	Nodes  []struct {
		HTML           string `json:"html"`
		FailureSummary string `json:"failureSummary"`
	} `json:"nodes"`
}

func (f Finding) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s (%s): %s", f.ID, f.Impact, f.Help)
	for i, n := range f.Nodes {
		if i == 5 {
			fmt.Fprintf(&b, "\n  and %d more", len(f.Nodes)-i)
			break
		}
		fmt.Fprintf(&b, "\n  %.200s\n    %s", n.HTML, strings.ReplaceAll(n.FailureSummary, "\n", "\n    "))
	}
	return b.String()
}

// axe reads axe-core. A test is skipped, or fails on a CI machine, if it is not there.
func axe(tb testing.TB) string {
	tb.Helper()
	data, err := os.ReadFile(testutil.Made(tb, axePath, "uitools"))
	testutil.Must(tb, err)
	return string(data)
}

// Accessible fails the test for each axe-core violation that is not minor. It waits for transitions first,
// because they change colours.
func (p *Page) Accessible(what string) {
	p.tb.Helper()
	p.Await("the end of animations", "document.getAnimations().every((a) => a.effect.getComputedTiming().endTime === Infinity)")
	code := axe(p.tb)
	if !Eval[bool](p, "'axe' in window") {
		// The content security policy would block a script element.
		Eval[bool](p, "(() => {"+code+"\nreturn true;})()")
	}
	answer := Eval[string](p, `window.axe.run(document, {resultTypes: ['violations']}).then((r) => JSON.stringify({violations: r.violations, passes: r.passes.length}))`)
	var found struct {
		Violations []Finding `json:"violations"`
		Passes     int       `json:"passes"`
	}
	if err := json.Unmarshal([]byte(answer), &found); err != nil {
		p.tb.Fatal(err)
	}
	if found.Passes == 0 {
		p.tb.Errorf("%s: axe-core has checked nothing", what)
	}
	for _, f := range found.Violations {
		if f.Impact == "minor" {
			p.tb.Logf("%s: %v", what, f)
		} else {
			p.tb.Errorf("%s violates an accessibility rule: %v", what, f)
		}
	}
}
