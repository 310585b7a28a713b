package agent

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// inMountNamespace reports whether the test has its own mount namespace. If not, it runs the test again in one.
func inMountNamespace(t *testing.T) bool {
	t.Helper()
	const variable = "YACRON2_TEST_IN_NAMESPACE"
	if os.Getenv(variable) != "" {
		return true
	}
	testutil.Namespaces(t)
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"=1")
	child.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	out, err := child.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return false
}

// NFS with root_squash shows the files of root in the same way.
func TestDirectoryWhoseMountHidesTheOwnerStaysInUse(t *testing.T) {
	bindfs := testutil.Program(t, "bindfs", "bindfs")
	if !inMountNamespace(t) {
		return
	}
	share := t.TempDir()
	require.NoError(t, exec.CommandContext(t.Context(), bindfs, "--force-user=4001", t.TempDir(), share).Run())
	t.Cleanup(func() { assert.NoError(t, syscall.Unmount(share, syscall.MNT_DETACH)) })
	assert.NoError(t, checkDirOwner(share))
}

func TestVariablesDoNotLeadIntoTheHomeOfADifferentAccount(t *testing.T) {
	if !inMountNamespace(t) {
		return
	}
	home, volume, passwd := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "passwd")
	require.NoError(t, os.WriteFile(passwd, []byte("root:x:0:0::/root:\nalice:x:4001:4001::"+home+":\nguest:x:4002:4002::/:\n"), 0o644))
	require.NoError(t, syscall.Mount(passwd, "/etc/passwd", "", syscall.MS_BIND, ""))
	require.NoError(t, os.Chown(home, 4001, 4001))
	stateWith := func(xdg string) string {
		t.Setenv("XDG_STATE_HOME", xdg)
		return stateDir("/system")
	}

	assert.Equal(t, "/system", stateWith(home+"/state"), "directory in the home of a different account")
	for _, owner := range []int{4001, 4002} {
		require.NoError(t, os.Chown(volume, owner, owner))
		assert.Equal(t, volume+"/yacron2", stateWith(volume), "directory on a volume of the account %d", owner)
	}
	require.NoError(t, os.MkdirAll(home+"/state/yacron2/default", 0o700))
	assert.Equal(t, home+"/state/yacron2", stateWith(home+"/state"), "directory that this account already has")
}
