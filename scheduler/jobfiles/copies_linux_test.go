package jobfiles

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// publicDir returns a directory that all accounts can enter.
func publicDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/tmp", "jobfiles") //nolint:usetesting // The parents of t.TempDir are private.
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, errors.Join(setDirModes(dir, 0o700), os.RemoveAll(dir))) })
	require.NoError(t, os.Chmod(dir, 0o755))
	return dir
}

func newCopies(t *testing.T, parents ...string) *Copies {
	t.Helper()
	c := NewCopies(parents)
	t.Cleanup(c.Close)
	return c
}

// maintain runs Maintain until the end of the test.
func maintain(t *testing.T, c *Copies) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.Maintain(ctx)
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
}

func need(script string) Need {
	files := []*File{NewFile("team/run.sh", []byte(script)), NewFile("lib/common.sh", []byte("common"))}
	return Need{Set: NewSet("team", files), UID: os.Geteuid()}
}

func acquire(t *testing.T, c *Copies, n Need) (*Copy, func()) {
	t.Helper()
	made, release, err := c.Acquire(n)
	require.NoError(t, err)
	return made, release
}

func content(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

// overwrite changes a read-only file in place, as a privileged job can.
func overwrite(path string) error {
	return errors.Join(os.Chmod(path, 0o600), os.WriteFile(path, []byte("changed"), 0o600), os.Chmod(path, readOnly))
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func TestRunsShareOneCopyWithTheLayout(t *testing.T) {
	c := newCopies(t, "/nonexistent", publicDir(t))
	first, _ := acquire(t, c, need("one"))
	second, _ := acquire(t, c, need("one"))
	assert.Same(t, first, second, "copy of the second run")
	assert.Equal(t, "one", content(first.Dir()+"/run.sh"), "script")
	assert.Equal(t, "common", content(first.Dir()+"/../lib/common.sh"), "file in a different directory")
	for _, path := range []string{first.Dir(), first.Path("team/run.sh")} {
		info, err := os.Stat(path)
		require.NoError(t, err)
		assert.Equal(t, os.FileMode(0o555), info.Mode().Perm(), "mode of %s", path)
	}

	other, _ := acquire(t, c, need("two"))
	assert.True(t, os.SameFile(first.files[0].info, other.files[0].info), "equal files should be stored once")
}

func TestEachAccountNeedsItsOwnCopy(t *testing.T) {
	c, other := newCopies(t, publicDir(t)), need("one")
	other.UID++
	own, _ := acquire(t, c, need("one"))
	assert.Nil(t, c.useCurrent(other), "copy for a different account, beside %s", own.path)
}

func TestCopyStaysUntilItsRunEnds(t *testing.T) {
	c := newCopies(t, publicDir(t))
	c.Keep([]Need{need("old")})
	old, release := acquire(t, c, need("old"))
	c.Keep([]Need{need("new")})
	current, releaseCurrent := acquire(t, c, need("new"))
	releaseCurrent()
	c.removeUnused(t.Context())
	assert.Equal(t, "old", content(old.Path("team/run.sh")), "script of the running job")

	maintain(t, c)
	release()
	testutil.Await(t, "the old copy is removed", func() bool { return !exists(old.path) })
	assert.Equal(t, "new", content(current.Path("team/run.sh")), "script of the present job")
}

func TestDamagedCopyIsReplaced(t *testing.T) {
	for name, damage := range map[string]func(*Copy) error{
		"a file is deleted": func(c *Copy) error { return os.Remove(c.Path("lib/common.sh")) },
		"a file is changed": func(c *Copy) error { return overwrite(c.Path("lib/common.sh")) },
		"a mode is changed": func(c *Copy) error { return os.Chmod(c.Path("lib/common.sh"), 0o600) },
		"the area is gone":  func(c *Copy) error { return os.RemoveAll(c.area.path) },
		"the area is replaced": func(c *Copy) error {
			require.NoError(t, os.Rename(c.area.path, c.area.path+".old"))
			return os.Symlink(c.area.path+".old", c.area.path)
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCopies(t, publicDir(t))
			first, _ := acquire(t, c, need("one"))
			require.NoError(t, setDirModes(first.path, 0o700))
			require.NoError(t, damage(first))
			second, _ := acquire(t, c, need("one"))
			assert.NotEqual(t, first.Dir(), second.Dir(), "directory of the next run")
			assert.Equal(t, "common", content(second.Path("lib/common.sh")), "file of the next run")
		})
	}
}

func TestDamageToOneOfManyEqualFiles(t *testing.T) {
	var files []*File
	for i := range 50 {
		files = append(files, NewFile(fmt.Sprintf("%02d", i), nil))
	}
	c, n := newCopies(t, publicDir(t)), Need{Set: NewSet(".", files), UID: os.Geteuid()}
	first, _ := acquire(t, c, n)
	require.NoError(t, overwrite(first.Path("49")))
	assert.Empty(t, content(first.Path("00")), "file that had the same content")
	second, _ := acquire(t, c, n)
	assert.Empty(t, content(second.Path("49")), "file of the next run")
}

func TestFailureLastsUntilTheCopyIsMade(t *testing.T) {
	parent := filepath.Join(publicDir(t), "parent")
	require.NoError(t, os.WriteFile(parent, nil, 0o755))
	c := newCopies(t, parent)
	c.Keep([]Need{need("one")})
	assert.False(t, c.makeWanted(t.Context()), "a copy should be missing")
	require.EqualError(t, c.Failure(need("one")), "the job's files cannot be copied: "+parent+": not a directory")

	require.NoError(t, os.Remove(parent))
	require.NoError(t, os.Mkdir(parent, 0o755))
	assert.True(t, c.makeWanted(t.Context()), "no copy should be missing")
	assert.NoError(t, c.Failure(need("one")))
}

func TestRemovalDoesNotDelayAStop(t *testing.T) {
	parents := []string{publicDir(t)}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	c := NewCopies(parents)
	unused, release := acquire(t, c, need("one"))
	left, _ := acquire(t, c, need("two"))
	release()
	c.Maintain(ended)
	require.DirExists(t, unused.Dir(), "unused copy after the end of Maintain")
	c.Close()
	require.NoDirExists(t, unused.Dir(), "unused copy after Close")

	next := newCopies(t, parents...)
	next.takeLeftovers()
	next.sweep(ended)
	require.DirExists(t, left.Dir(), "leftover after the end of the context")
}

func TestLeftoverStaysWhileItIsUsed(t *testing.T) {
	parents := []string{publicDir(t)}
	earlier := NewCopies(parents)
	left, _ := acquire(t, earlier, need("one"))
	next := newCopies(t, parents...)
	next.takeLeftovers()
	next.sweep(t.Context())
	require.DirExists(t, left.Dir(), "copy of an agent that is alive")

	job := exec.Command("sh", "-c", "echo; read line")
	job.Env = []string{Variable + "=" + left.Dir()}
	input, err := job.StdinPipe()
	require.NoError(t, err)
	output, err := job.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, job.Start())
	_, err = output.Read(make([]byte, 1))
	require.NoError(t, err)
	earlier.Close()
	next.takeLeftovers()
	assert.True(t, next.sweep(t.Context()), "a leftover should remain")
	_, err = openLocked(left.area.path)
	require.ErrorIs(t, err, syscall.EWOULDBLOCK, "the next agent should hold the lock, which keeps systemd-tmpfiles out")
	require.DirExists(t, left.Dir(), "copy of a run that has outlived its agent")
	input.Close()
	require.Error(t, job.Wait(), "the job ends with its input")

	release := next.HoldLeftovers()
	assert.True(t, next.sweep(t.Context()), "a held leftover should remain")
	require.DirExists(t, left.Dir(), "copy of an adopted run")
	maintain(t, next)
	release()
	testutil.Await(t, "the leftover is removed", func() bool { return !exists(left.area.path) })
}

func TestArgumentShowsThatAnAreaIsUsed(t *testing.T) {
	area := filepath.Base(publicDir(t))
	require.False(t, isUsedByProcess(area), "no process should name the area yet")
	job := exec.CommandContext(t.Context(), "sh", "-c", "read line", "/"+area+"/script")
	input, err := job.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, job.Start())
	testutil.Await(t, "the process is found", func() bool { return isUsedByProcess(area) })
	input.Close()
	require.Error(t, job.Wait(), "the job ends with its input")
}

func TestCloseLeavesNothing(t *testing.T) {
	parent := publicDir(t)
	c := NewCopies([]string{parent})
	c.Keep([]Need{need("one")})
	c.makeWanted(t.Context())
	c.Close()
	entries, err := os.ReadDir(parent)
	require.NoError(t, err)
	assert.Empty(t, entries, "entries of the parent")
}

func TestOnlyTheJobsAccountCanReadItsCopy(t *testing.T) {
	testutil.Root(t)
	const user, colleague, group = 61001, 61002, 61000
	n := need("secret")
	n.UID = user
	made, _ := acquire(t, newCopies(t, publicDir(t)), n)
	succeeds := func(uid uint32, line string) bool {
		cmd := exec.Command("sh", "-c", line, made.Path("team/run.sh"), made.path)
		cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: group}}
		return cmd.Run() == nil
	}
	assert.True(t, succeeds(user, `grep secret "$0"`), "the job's user should read the script")
	assert.False(t, succeeds(colleague, `grep secret "$0"`), "an account in the same group should not read the script")
	for _, change := range []string{`echo >>"$0"`, `chmod u+w "$0"`, `touch "$0.new"`, `chmod u+w "$1"`, `mv "$1/files" "$1/old"`} {
		assert.False(t, succeeds(user, change), "the job's user should fail with: %s", change)
	}
}

func TestRootSkipsAnUnsuitableParent(t *testing.T) {
	testutil.Root(t)
	for _, mode := range []os.FileMode{0o700, 0o777} {
		unsuitable, suitable := publicDir(t), publicDir(t)
		require.NoError(t, os.Chmod(unsuitable, mode))
		made, _ := acquire(t, newCopies(t, unsuitable, suitable), need("one"))
		assert.Equal(t, suitable, filepath.Dir(made.area.path), "parent instead of one with the mode %v", mode)
	}
}
