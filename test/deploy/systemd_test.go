package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// systemd-analyze reports no problem with the unit and its drop-in.
func TestUnit(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "example", "systemd", "yacron2.service"))
	if err != nil {
		t.Fatal(err)
	}
	unit := string(text)
	for _, line := range []string{"Type=notify", "KillMode=process", "RestartKillSignal=SIGINT", "OOMPolicy=continue", "WatchdogSec=30", "WantedBy=multi-user.target"} {
		if !strings.Contains(unit, "\n"+line+"\n") {
			t.Errorf("the unit lacks %s", line)
		}
	}
	if strings.Count(unit, "/usr/bin/yacron2 ") != 2 {
		t.Errorf("the unit does not name the program twice")
	}
	assert.NotRegexp(t, `(?m)^After=.*\.service`, unit, "users cannot remove an ordering from the unit, so it belongs in the drop-in")
	// These restrict jobs too. Most also create a mount namespace, which hides a job's mounts from the host.
	for line := range strings.Lines(unit) {
		for _, prefix := range []string{"Protect", "Private", "Restrict", "SystemCall", "LockPersonality", "NoNewPrivileges", "ReadOnly", "Inaccessible", "Device", "Capability"} {
			if strings.HasPrefix(line, prefix) {
				t.Errorf("jobs cannot do what they can do under cron: %s", strings.TrimSpace(line))
			}
		}
	}
	testutil.Program(t, "systemd-analyze", "systemd")
	file := filepath.Join(t.TempDir(), "yacron2.service")
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(unit, "/usr/bin/yacron2", testcluster.Binary(t))), 0o600); err != nil {
		t.Fatal(err)
	}
	require.NoError(t, os.CopyFS(file+".d", os.DirFS(filepath.Join(root, "example", "systemd", "yacron2.service.d"))))
	// Ignore findings about other units.
	out, err := exec.Command("systemd-analyze", "verify", "--man=no", file).CombinedOutput()
	for line := range strings.Lines(string(out)) {
		if strings.Contains(line, "yacron2") {
			t.Errorf("systemd-analyze: %s", strings.TrimSpace(line))
		}
	}
	if err != nil && len(out) == 0 {
		t.Errorf("systemd-analyze: %v", err)
	}
}
