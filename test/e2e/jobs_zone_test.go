package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// firings asks the program when a job fires next.
func firings(t *testing.T, file, job, from string, n int) []string {
	t.Helper()
	stdout, stderr, code := testcluster.Command(t, "next", "-format=json", "-config-file", file, "-job", job, "-from", from, "-n", fmt.Sprint(n))
	if code != 0 {
		t.Fatalf("next of %s: %d %s", job, code, stderr)
	}
	var list []struct{ At time.Time }
	if err := json.Unmarshal([]byte(stdout), &list); err != nil {
		t.Fatalf("%v in %s", err, stdout)
	}
	got := make([]string, len(list))
	for i, f := range list {
		got[i] = f.At.UTC().Format("2006-01-02T15:04Z")
	}
	return got
}

// Time zones work without system zone files, as in a minimal image.
func TestZonesWithoutSystemFiles(t *testing.T) {
	t.Parallel()
	testutil.Namespaces(t)
	hide := `for d in /usr/share/zoneinfo /usr/share/lib/zoneinfo /usr/lib/locale/TZ /etc/zoneinfo; do
	if [ -d $d ]; then mount -t tmpfs none $d || exit 99; fi
done
GOROOT=/none ZONEINFO= exec "$@"`
	file := filepath.Join(t.TempDir(), "jobs.yaml")
	write(t, file, `jobs:
  - {name: madrid, command: "true", schedule: "0 7 * * *", timezone: Europe/Madrid}
  - {name: kathmandu, command: "true", schedule: "0 7 * * *", timezone: Asia/Kathmandu}
`, 0o600)
	out, err := exec.Command("unshare", "-m", "sh", "-c", hide, "sh", testcluster.Binary(t), "next", "-config-file", file, "-n", "2", "-from", "2026-07-01").CombinedOutput()
	require.NoError(t, err, "yacron2 next without zone files:\n%s", out)
	for _, want := range []string{"2026-07-01 05:00:00Z", "2026-07-01 01:15:00Z"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("no %s in\n%s", want, out)
		}
	}
}
