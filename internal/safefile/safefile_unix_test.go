//go:build unix

package safefile

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"github.com/yacron2/yacron2/test/testutil"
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
		if (err == nil) != opens {
			t.Errorf("%s: %v", path, err)
		}
	}
}
