package history

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestDisableCopyOnWriteOnBtrfs(t *testing.T) {
	testutil.Root(t)
	chattr, disk := testutil.Program(t, "chattr", "e2fsprogs"), t.TempDir()
	testutil.MountBtrfs(t, disk)
	for name, attribute := range map[string]string{"default": "-c", "compressed": "+c", "never compressed": "+m"} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(disk, name)
			require.NoError(t, os.Mkdir(dir, 0o700))
			out, err := exec.Command(chattr, attribute, dir).CombinedOutput()
			require.NoError(t, err, "chattr: %s", out)
			file, err := os.Create(filepath.Join(dir, "log"))
			require.NoError(t, err)
			defer file.Close()

			disableCopyOnWrite(file)
			flags, err := unix.IoctlGetUint32(int(file.Fd()), unix.FS_IOC_GETFLAGS)
			require.NoError(t, err)
			assert.NotZero(t, flags&noCopyOnWrite, "the flags %#x should include FS_NOCOW_FL", flags)
		})
	}
}
