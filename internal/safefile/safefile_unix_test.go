//go:build unix

package safefile

import (
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// makeLinks changes to a new directory with some links.
func makeLinks(t *testing.T) {
	t.Chdir(t.TempDir())
	testutil.Must(t, os.MkdirAll("real/deep", 0o700))
	for link, target := range map[string]string{"dir": "real/deep", "file": "real/new", "chain": "file", "loop": "loop", "top": "/"} {
		testutil.Must(t, os.Symlink(target, link))
	}
}

func TestResolve(t *testing.T) {
	makeLinks(t)
	for path, want := range map[string]string{
		"file": "real/new", "chain": "real/new", "dir//a/b": "real/deep/a/b", "dir/../a": "real/a", "absent/../dir/": "real/deep", "top/absent": "/absent",
	} {
		if got, err := resolve(path, os.Geteuid()); got != want || err != nil {
			t.Errorf("%s is %q, %v; want %s", path, got, err, want)
		}
		if _, err := resolve(path, os.Geteuid()+1); !errors.Is(err, ErrForeignLink) {
			t.Errorf("%s of another account: %v", path, err)
		}
	}
	if _, err := resolve("loop", os.Geteuid()); !errors.Is(err, syscall.ELOOP) {
		t.Errorf("a loop: %v", err)
	}
}

func TestRootFollowsOnlyItsOwnLinks(t *testing.T) {
	testutil.Root(t)
	makeLinks(t)
	write := func(path string) error {
		file, err := OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		file.Close()
		return err
	}
	writes := func() []error {
		return []error{write("file"), write("chain"), write("dir/a"), MkdirAll("dir/b", 0o700), PrivateDir(".")}
	}
	testutil.Must(t, os.Remove("loop"))
	testutil.Must(t, errors.Join(writes()...))
	testutil.Must(t, Check("/dev/stderr"))
	testutil.Must(t, errors.Join(os.Lchown("file", 1, 1), os.Lchown("dir", 1, 1)))
	for i, err := range writes() {
		if !errors.Is(err, ErrForeignLink) {
			t.Errorf("write %d: %v", i, err)
		}
	}
}

func TestOpenWithoutLinks(t *testing.T) {
	makeLinks(t)
	testutil.Must(t, os.WriteFile("real/new", nil, 0o600))
	for path, opens := range map[string]bool{"real/new": true, "file": false, "dir/../new": false} {
		file, err := openWithoutLinks(path)
		file.Close()
		if opens {
			assert.NoError(t, err, "opening %s", path)
		} else {
			assert.Error(t, err, "opening %s through a link", path)
		}
	}
}

func TestLinkLeadsOnlyToWhatItsOwnerCanRead(t *testing.T) {
	testutil.Root(t)
	const owner = 1
	account, err := user.LookupId(strconv.Itoa(owner))
	testutil.Must(t, err)
	group, err := strconv.Atoi(account.Gid)
	testutil.Must(t, err)

	for name, c := range map[string]struct {
		uid, gid  int
		file, dir os.FileMode
		want      error
	}{
		"its own file":            {owner, 0, 0o600, 0o711, nil},
		"file of its group":       {0, group, 0o640, 0o755, nil},
		"public file":             {0, 0, 0o644, 0o755, nil},
		"file of root":            {0, 0, 0o640, 0o755, ErrForeignLink},
		"file of a third account": {owner + 1, 0, 0o600, 0o755, ErrForeignLink},
		"closed directory":        {0, 0, 0o644, 0o700, ErrForeignLink},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			t.Chdir(dir)
			testutil.Must(t, errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, c.dir)))
			testutil.Must(t, errors.Join(os.WriteFile("file", nil, 0), os.Chmod("file", c.file), os.Chown("file", c.uid, c.gid)))
			testutil.Must(t, errors.Join(os.Symlink("file", "link"), os.Lchown("link", owner, group)))
			testutil.Must(t, errors.Join(os.Symlink(dir, "current"), os.Lchown("current", owner, group)))

			for path, want := range map[string]error{"file": nil, "link": c.want, "current/file": c.want} {
				file, err := OpenReadable(path)
				file.Close()
				if !errors.Is(err, want) {
					t.Errorf("%s: %v, want %v", path, err, want)
				}
			}
		})
	}
}

func TestOwnFileIsJudgedByItsOwnerAndMode(t *testing.T) {
	testutil.Root(t)
	for name, c := range map[string]struct {
		dir, file os.FileMode
		owner     int
		isUsed    bool
	}{
		"a private file in an open directory":           {0o777, 0o600, 0, true},
		"a file of the group in an open directory":      {0o777, 0o660, 0, true},
		"an open file in an open directory":             {0o777, 0o666, 0, false},
		"another account's file in an open directory":   {0o777, 0o600, 61001, false},
		"another account's file in a private directory": {0o700, 0o600, 61001, true},
		"an open file in a private directory":           {0o700, 0o666, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			dir, err := os.MkdirTemp("/tmp", "volume") //nolint:usetesting // The parents of t.TempDir are private.
			require.NoError(t, err)
			t.Cleanup(func() { assert.NoError(t, os.RemoveAll(dir)) })
			path := filepath.Join(dir, "cluster.json")
			require.NoError(t, os.WriteFile(path, nil, 0o600))
			require.NoError(t, errors.Join(os.Chmod(dir, c.dir), os.Chmod(path, c.file), os.Chown(path, c.owner, -1)))
			f, err := OpenOwn(path)
			if !c.isUsed {
				assert.ErrorContains(t, err, "every account on this machine can change it")
				return
			}
			require.NoError(t, err)
			assert.NoError(t, f.Close())
		})
	}
}
