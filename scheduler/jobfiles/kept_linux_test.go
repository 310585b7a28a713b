package jobfiles

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// save writes a file into a copy, as a privileged job can. name is relative to the script's directory.
func save(t *testing.T, made *Copy, name string) (path string) {
	t.Helper()
	path = filepath.Join(made.Dir(), name)
	require.NoError(t, setDirModes(made.path, 0o700))
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	_ = os.Chmod(path, 0o600) // The file may be new.
	require.NoError(t, os.WriteFile(path, []byte("two"), 0o600))
	return path
}

func backupNeed() Need {
	n := need("one")
	n.Jobs = []string{"backup"}
	return n
}

// restart closes an agent's copies, and returns those of the next agent after its first sweep.
func restart(t *testing.T, c *Copies) *Copies {
	c.Close()
	next := newCopies(t, c.parents...)
	next.takeLeftovers()
	next.sweep(t.Context())
	return next
}

func TestSavedFileIsKeptAndReported(t *testing.T) {
	for name, file := range map[string]string{
		"beside the script":            "orders.sql",
		"in a new directory":           "saved/2027/orders.sql",
		"above the files":              "../../orders.sql",
		"over a file, with its size":   "run.sh",
		"over a file, with a new size": "../lib/common.sh",
	} {
		t.Run(name, func(t *testing.T) {
			c := newCopies(t, publicDir(t))
			c.Keep([]Need{backupNeed()})
			first, release := acquire(t, c, backupNeed())
			path := save(t, first, file)
			release()
			second, release := acquire(t, c, backupNeed())
			assert.NotEqual(t, first.Dir(), second.Dir(), "directory of the next run")
			assert.Equal(t, "one", content(second.Path("team/run.sh")), "script of the next run")
			release()

			c.removeUnused(t.Context())
			want := []Kept{{Dir: first.path, Area: first.area.path, Jobs: []string{"backup"}, Files: []string{path}}}
			assert.Equal(t, want, c.Kept())
			assert.Equal(t, want, restart(t, c).Kept(), "after a restart")
			assert.Equal(t, "two", content(path), "saved file")
			assert.NoDirExists(t, second.path, "copy without saved files")
		})
	}
}

func TestCopyIsComparedWhenItsLastRunEnds(t *testing.T) {
	c := newCopies(t, publicDir(t))
	c.Keep([]Need{backupNeed()})
	maintain(t, c)
	made, release := acquire(t, c, backupNeed())
	save(t, made, "orders.sql")
	release()
	testutil.Await(t, "the copy is reported", func() bool { return len(c.Kept()) == 1 })
}

func TestSavedFileSurvivesACrash(t *testing.T) {
	for name, damage := range map[string]func(inventory string) error{
		"with the inventory":      func(string) error { return nil },
		"with an empty inventory": func(inventory string) error { return os.Truncate(inventory, 0) },
		"of version 0.12":         os.Remove,
	} {
		t.Run(name, func(t *testing.T) {
			c := newCopies(t, publicDir(t))
			changed, _ := acquire(t, c, need("one"))
			unchanged, _ := acquire(t, c, need("two"))
			path := save(t, changed, "orders.sql")
			require.NoError(t, errors.Join(damage(changed.path+inventoryEnding), damage(unchanged.path+inventoryEnding)))

			assert.Equal(t, []Kept{{Dir: changed.path, Area: changed.area.path, Files: []string{path}}}, restart(t, c).Kept())
			assert.Equal(t, "two", content(path), "saved file")
			assert.NoDirExists(t, unchanged.path, "copy without saved files")
		})
	}
}

func TestKeptCopyIsReportedWhileARunIsAdopted(t *testing.T) {
	c := newCopies(t, publicDir(t))
	made, release := acquire(t, c, backupNeed())
	save(t, made, "orders.sql")
	release()
	c.Close()

	next := newCopies(t, c.parents...)
	next.HoldLeftovers()
	next.takeLeftovers()
	assert.Len(t, next.Kept(), 1, "kept copies")
}

func TestProblemEndsWithTheSavedFiles(t *testing.T) {
	for name, remove := range map[string]func(Kept) error{
		"the file is moved away":   func(k Kept) error { return os.Remove(k.Files[0]) },
		"the directory is deleted": func(k Kept) error { return os.RemoveAll(k.Dir) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCopies(t, publicDir(t))
			made, _ := acquire(t, c, backupNeed())
			save(t, made, "orders.sql")
			next := restart(t, c)
			require.True(t, next.reviewKept(t.Context()), "the copy should be kept")

			require.NoError(t, remove(next.Kept()[0]))
			assert.False(t, next.reviewKept(t.Context()), "no copy should be kept")
			next.sweep(t.Context())
			assert.NoDirExists(t, made.area.path)
		})
	}
}

func TestChangeWithoutDataIsNotKept(t *testing.T) {
	for name, change := range map[string]func(*Copy) error{
		"an empty directory": func(c *Copy) error { return os.Mkdir(c.Path("lock"), 0o700) },
		"a deleted file":     func(c *Copy) error { return os.Remove(c.Path("team/run.sh")) },
		"a different mode":   func(c *Copy) error { return os.Chmod(c.Path("team/run.sh"), 0o755) },
		"a file that has lost its data": func(c *Copy) error {
			return errors.Join(os.Chmod(c.Path("team/run.sh"), 0o600), os.Truncate(c.Path("team/run.sh"), 0))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCopies(t, publicDir(t))
			made, release := acquire(t, c, backupNeed())
			require.NoError(t, setDirModes(made.path, 0o700))
			require.NoError(t, change(made))
			release()
			c.Close()
			assert.Empty(t, c.Kept())
			assert.NoDirExists(t, made.area.path)
		})
	}
}

func TestFileThatAppearsDuringTheRemovalStays(t *testing.T) {
	made, _ := acquire(t, newCopies(t, publicDir(t)), backupNeed())
	path := save(t, made, "orders.sql")
	made.removeOwn()
	assert.Equal(t, "two", content(path), "saved file")
	assert.NoFileExists(t, made.Path("team/run.sh"))
}
