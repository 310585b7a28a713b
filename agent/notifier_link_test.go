package agent

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestReportsLinkToTheirRun(t *testing.T) {
	checkLinkToRun(t, "", "https://example.com/cron/#job/a%2Fb%20%40c/run/")
}

func TestQueryLinks(t *testing.T) {
	checkLinkToRun(t, "  queryLinks: true\n", "https://example.com/cron/?open=job/a~2Fb~20~40c/run/")
}

// checkLinkToRun checks that, with further keys of web, the link in a report is prefix and the ID of the run.
func checkLinkToRun(t *testing.T, web, prefix string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "link")
	a := startAgent(t, `
jobs:
  - name: "a/b @c"
    command: exit 1
    schedule: "@yearly"
    onFailure: {report: {shell: {command: 'printf %s "$YACRON2_URL" >`+file+`'}}}
`, "  externalUrl: https://example.com/cron/\n"+web)
	a.runNow("a/b @c")
	want := prefix + a.runs("a/b @c")[0].ID
	testutil.Await(t, "the report has the link "+want, func() bool {
		got, _ := os.ReadFile(file)
		return string(got) == want
	})
}
