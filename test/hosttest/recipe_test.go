//go:build linux

package hosttest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The recipe in the manual names the failed services of timers, and ignores all other services.
func TestRecipeTimers(t *testing.T) {
	t.Parallel()
	m := installed(t)
	page, err := os.ReadFile(filepath.Join(sourceTree, "website", "recipes.md"))
	testutil.Must(t, err)
	_, recipe, _ := strings.Cut(string(page), "## Watch systemd timers\n\n```yaml\n")
	recipe, _, _ = strings.Cut(recipe, "```")
	m.write("/etc/yacron2.d/timers.yaml", strings.Replace(recipe, "*/5 * * * *", "0 0 1 1 * 2099", 1))
	m.write("/etc/yacron2.d/problems.yaml", `onProblem: {report: {shell: {command: "env >>/run/alerts"}}}`)
	for _, name := range []string{"cleanup", "export", "untimed"} {
		m.write("/etc/systemd/system/"+name+".service", "[Service]\nType=oneshot\nExecStart=test -e /run/repaired\n")
	}
	m.write("/etc/systemd/system/cleanup.timer", "[Timer]\nOnActiveSec=0\nAccuracySec=1ms\n")
	m.write("/etc/systemd/system/nightly.timer", "[Timer]\nOnActiveSec=0\nAccuracySec=1ms\nUnit=export.service\n")
	m.run("systemctl daemon-reload; systemctl start yacron2; ! systemctl start untimed")
	const check = "yacron2 run -wait timers"

	_, err = m.try(check)
	assert.NoError(t, err, "the job should succeed while only a service without a timer has failed")

	m.run("systemctl start cleanup.timer nightly.timer")
	m.await("systemctl is-failed cleanup && systemctl is-failed export")
	output, err := m.try(check)
	assert.Error(t, err, "the job should fail after the timers' services have failed")
	assert.Contains(t, output, "cleanup.service has failed", "output of the job")
	assert.Contains(t, output, "export.service has failed", "output of the job")
	assert.NotContains(t, output, "untimed", "output of the job")
	m.await("grep 'cleanup.service has failed' /run/alerts")

	m.run("touch /run/repaired; systemctl start cleanup; systemctl reset-failed export")
	_, err = m.try(check)
	assert.NoError(t, err, "the job should succeed after one service was repaired and the other was reset")
}
