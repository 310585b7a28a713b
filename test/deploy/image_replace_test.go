package deploy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// The job hangs in the old container, and succeeds in the new one.
const replacedJobs = `
web: {listen: ["http://127.0.0.1:8080"]}
dataDir: /var/lib/yacron2
shutdownTimeout: 1s
jobs:
  - name: backup
    schedule: "* * * * * * *"
    concurrencyPolicy: Forbid
    command: |
      echo "$YACRON2_FIRING" >>/var/lib/yacron2/firings
      echo "backup on $(uname -n)"
      test "$(uname -n)" = new || exec sleep 3600
`

// A deployment replaces a container during a run. The new container has the same volume, but a new host name.
func TestImageIsReplacedDuringARun(t *testing.T) {
	dir := configDir(t, replacedJobs)
	for signal, outcome := range map[string]string{"KILL": "lost", "TERM": "cancelled", "QUIT": "cancelled"} {
		t.Run(signal, func(t *testing.T) {
			deploy := func(host string) *alone {
				c := runAlone(t, dir, "--hostname="+host, "--volume="+projectName(t)+":/var/lib/yacron2", "--network=none", healthCommand)
				testcluster.Eventually(t, "a run on "+host, c.says("backup on "+host))
				return c
			}
			old := deploy("old")
			mustPodman(t, "kill", "--signal="+signal, old.name)
			mustPodman(t, "wait", old.name)

			c := deploy("new")
			testcluster.Eventually(t, "a healthy agent", func() error {
				if out, err := runPodman("exec", c.name, "yacron2", "status"); err != nil {
					return fmt.Errorf("%w\n%s", err, out)
				}
				return nil
			})
			if runs := c.sh("yacron2 runs -status=" + outcome); !strings.Contains(runs, "backup") {
				t.Errorf("the interrupted run is not recorded as %s:\n%s", outcome, c.sh("yacron2 runs"))
			}
			if repeated := c.sh("sort /var/lib/yacron2/firings | uniq -d"); repeated != "" {
				t.Errorf("these firings ran twice: %s", repeated)
			}
		})
	}
}
