//go:build unix

package command

import (
	"testing"

	"github.com/yacron2/yacron2/command/base"
)

func TestNextNamesJobsThatThisMachineCannotRun(t *testing.T) {
	dir := configDir(t, map[string]string{"jobs.yaml": zonedJobs + `  - {name: report, command: "true", schedule: "@hourly", user: no-such-user}`})
	run(t, nil, "next", dir).expect(t, base.ExitOK, []string{"hourly"}, []string{`report is not listed, because there is no user "no-such-user" on this machine`})
	run(t, nil, "next", dir, "-job=report").expect(t, base.ExitOK, []string{"report"}, nil)
}
