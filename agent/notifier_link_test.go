package agent

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/testutil"
)

func TestReportsLinkToTheirRun(t *testing.T) {
	file := filepath.Join(t.TempDir(), "link")
	a := startAgent(t, `
jobs:
  - name: "a/b @c"
    command: exit 1
    schedule: "@yearly"
    onFailure: {report: {shell: {command: 'printf %s "$YACRON2_URL" >`+file+`'}}}
`, "  externalUrl: https://example.com/cron/\n")
	a.runNow("a/b @c")
	want := "https://example.com/cron/?open=job/a~2Fb~20~40c/run/" + a.runs("a/b @c")[0].ID
	testutil.Await(t, "the report has the link "+want, func() bool {
		got, _ := os.ReadFile(file)
		return string(got) == want
	})
}
