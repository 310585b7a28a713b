package command

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The next agent could not start with these files, but only the applied jobs in the data directory show that.
func TestUpgradeChecksTheDataDirOption(t *testing.T) {
	key := testutil.SSHKey(t, "ann")
	sockets, err := os.MkdirTemp("", "yacron2-") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(sockets) })
	address := "unix://" + filepath.Join(sockets, "s")
	dir := configDir(t, map[string]string{"signers": testutil.PublicKeys(t, key), "node.yaml": "apply: {signers: signers}\nweb: {listen: ['" + address + "']}\n"})
	p := start(t, "agent", "-config-dir", dir, "-data-dir", t.TempDir())
	p.await("started")
	runApply(map[string]string{base.EnvAddress: address}, "", "-auto-approve", "-key", key, jobsDir(t, oneJob)).expect(t, base.ExitOK, []string{"Applied version 1"}, nil)
	if err := os.WriteFile(filepath.Join(dir, "same.yaml"), []byte(oneJob), 0o600); err != nil {
		t.Fatal(err)
	}
	p.signal(syscall.SIGUSR2)
	p.await("upgrade refused")
}
