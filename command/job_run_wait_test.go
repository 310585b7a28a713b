package command

import (
	"strings"
	"testing"
)

func TestWaitPrintsALongLineAsItWasStored(t *testing.T) {
	t.Parallel()
	const jobs = "\njobs: [{name: j, command: 'echo a; printf %01200000d 0; echo; echo b', schedule: manual, captureStdout: true}]\n"
	want := "a\n" + strings.Repeat("0", 1_200_000) + "\nb\n"
	for settings, warnings := range map[string]int{
		"dataDir: " + t.TempDir():                                0,
		"dataDir: " + t.TempDir() + "\nhistory: {maxOutput: 1M}": 1,
		"": 1,
	} {
		r := run(t, runningAgent(t, settings+jobs), "job", "run", "-wait", "j")
		if r.code != exitOK || strings.Count(r.err, "line 2 is incomplete") != warnings {
			t.Errorf("%q: exit code %d, %s", settings, r.code, r.err)
		}
		if whole := warnings == 0; (r.out == want) != whole || !strings.HasSuffix(r.out, "0\nb\n") {
			t.Errorf("%q: %d of %d bytes", settings, len(r.out), len(want))
		}
	}
}
