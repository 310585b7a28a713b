package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestResult(t *testing.T) {
	runTwice := func(w *world) { w.run("tick", "b", 60, 1, 62, 0) }
	miss := func(w *world) { w.erase("tick").miss("tick", "") }
	for name, c := range map[string]struct {
		change   func(*world)
		gaveUp   bool
		stallEnd float64 // of a stall that begins before the judged time
		want     Result
	}{
		"nothing is wrong":           {func(*world) {}, false, 10, Passed},
		"a repeat":                   {runTwice, false, 10, Unsafe},
		"a repeat during overload":   {runTwice, false, 40, Unsafe},
		"a firing without a record":  {func(w *world) { w.erase("tick") }, false, 40, Unsafe},
		"a recorded miss":            {miss, false, 10, NoProgress},
		"the checker has given up":   {func(*world) {}, true, 10, NoProgress},
		"a miss during overload":     {miss, false, 40, Inconclusive},
		"no finding during overload": {func(*world) {}, false, 40, Inconclusive},
	} {
		w := healthy()
		w.fault(Stall, -100, c.stallEnd, w.Setup.Nodes...)
		w.Final = map[string]map[string]Records{"a": w.Shown, "b": w.Shown, "c": w.Shown}
		c.change(w)
		assert.Equal(t, c.want, ResultOf(Judge(&w.Evidence), c.gaveUp, w.StalledShare(w.To)), "result if %s", name)
	}
}
