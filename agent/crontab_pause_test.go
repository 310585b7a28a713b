package agent

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestPauseFollowsARenamedCrontabEntry(t *testing.T) {
	t.Parallel()
	account, err := user.Current()
	testutil.Must(t, err)
	file := filepath.Join(t.TempDir(), "tab")
	write := func(entries string) { // each is an hour and an argument
		var text string
		for e := range strings.FieldsSeq(entries) {
			text += fmt.Sprintf("0 %c 1 1 * %s /bin/true %c\n", e[0], account.Username, e[1])
		}
		testutil.Must(t, os.WriteFile(file+".new", []byte(text), 0o600))
		testutil.Must(t, os.Rename(file+".new", file))
	}
	write("1a")
	a := startAgent(t, "crontabs: {system: ["+file+"]}\n", "")
	testutil.Must(t, a.dispatcher.PauseJob(history.Pause{Job: a.dispatcher.Jobs()[0].Job.Name, Since: time.Now()}))
	for _, entries := range []string{"1a 2b", "2a 1a", "1a 2a", "1a"} {
		write(entries)
		testutil.Must(t, a.Reload(t.Context()))
		for i, e := range strings.Fields(entries) {
			if j := a.dispatcher.Jobs()[i]; (j.Pause != nil) != (e == "1a") {
				t.Errorf("%s: %s has the pause %v", entries, j.Job.Name, j.Pause)
			}
		}
	}
}

func TestReloadWarnsOfARemovedPause(t *testing.T) {
	t.Parallel()
	const job = "jobs: [{name: %s, command: x, schedule: '@yearly'}]"
	for name, c := range map[string]struct {
		file, before, after string
		stillPaused         string // "" if a warning is expected
	}{
		"renamed job":     {"more.yaml", fmt.Sprintf(job, "a"), fmt.Sprintf(job, "b"), ""},
		"changed command": {"crontab", "@yearly /bin/a\n", "@yearly /bin/b\n", ""},
		"deleted line":    {"crontab", "@yearly /bin/a\n@yearly /bin/b\n", "@yearly /bin/b\n", ""},
		"moved line":      {"crontab", "@yearly /bin/a\n", "@yearly /bin/b\n@monthly /bin/a\n", "crontab:2"},
		"same command":    {"crontab", "@yearly /bin/a\n@monthly /bin/a\n", "@monthly /bin/a\n@yearly /bin/a\n", "crontab:2"},
	} {
		t.Run(name, func(t *testing.T) {
			a := startNode(t, "a", "", "", map[string]string{c.file: c.before})
			testutil.Must(t, a.dispatcher.PauseJob(history.Pause{Job: a.dispatcher.Jobs()[0].Job.Name, Since: time.Now()}))
			a.write(c.file, c.after)
			for range 2 { // The agent's own reload precedes the user's.
				testutil.Must(t, a.Reload(t.Context()))
			}
			for _, j := range a.dispatcher.Jobs() {
				if (j.Pause != nil) != (j.Job.Name == c.stillPaused) {
					t.Errorf("%s has the pause %v", j.Job.Name, j.Pause)
				}
			}
			warnings := a.loaded.Load().Problems.Warnings().Error()
			if strings.Contains(warnings, "the pause no longer applies") != (c.stillPaused == "") {
				t.Errorf("the warnings are %q", warnings)
			}
		})
	}
}

func TestReloadWarnsOfAPauseThatMovesByAGuess(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ after, warning string }{
		"a new time":    {"@monthly /srv/1/rake billing\n", ""},
		"a new release": {"@yearly /srv/2/rake billing\n", "has taken over the pause of a removed entry"},
		"a new task":    {"@yearly /srv/2/rake mail\n", "has taken over the pause of a removed entry"},
		"two new tasks": {"@yearly /srv/2/rake mail\n@yearly /srv/2/rake cache\n", "the pause no longer applies"},
	} {
		t.Run(name, func(t *testing.T) {
			a := startNode(t, "a", "", "", map[string]string{"crontab": "@yearly /srv/1/rake billing\n"})
			require.NoError(t, a.dispatcher.PauseJob(history.Pause{Job: "crontab:1", Since: time.Now()}))
			a.write("crontab", c.after)
			for range 2 { // The agent's own reload precedes the user's.
				require.NoError(t, a.Reload(t.Context()))
			}
			warnings := a.loaded.Load().Problems.Warnings()
			if c.warning == "" {
				assert.Empty(t, warnings, "warnings")
			} else {
				assert.ErrorContains(t, warnings, c.warning)
			}
		})
	}
}
