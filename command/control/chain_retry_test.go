package control

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestRetryOfAStepThatMayStillRun(t *testing.T) {
	chain := api.Chain{Steps: []api.Step{{Name: "dump", State: api.StepSucceeded}, {Name: "upload", After: []string{"dump"}, State: api.StepUnknown, Node: "b"}}}
	for _, test := range []struct {
		from, answer      string
		terminal, repeats bool
	}{{"", "", false, true}, {"", "y\n", true, true}, {"", "\n", true, false}, {"dump", "n\n", true, false}} {
		var notes bytes.Buffer
		c := &base.Command{Env: base.Env{Stdin: bytes.NewBufferString(test.answer), Stderr: &notes, Terminal: func(io.Writer) bool { return test.terminal }}}
		err := confirmSecondCopy(c, &chain, startingPoints(&chain, strings.Fields(test.from)...))
		if (err == nil) != test.repeats || !strings.Contains(notes.String(), "upload may still be running on b") {
			t.Errorf("%+v: %v after %q", test, err, &notes)
		}
	}
}
