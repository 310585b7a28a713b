package agent

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/testutil"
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
