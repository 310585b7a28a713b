package jobfiles

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// The inventory of a gate is a file beside it, whose name is that of the gate with one of these endings.
const (
	inventoryEnding = ".inventory"
	keptEnding      = ".kept" // The gate was found to contain foreign files.
)

// maxForeign is the number of foreign files after which a comparison stops.
const maxForeign = 4

// gate is the directory of one copy, which this agent or an earlier one has made.
type gate struct {
	area *area
	path string
	inventory
}

// inventory says what an agent has put behind a gate. Later agents read its JSON form.
type inventory struct {
	Jobs  []string         `json:"jobs"`
	Files map[string]stamp `json:"files"` // by the path below the gate, with slashes
}

// stamp changes whenever a file is written.
type stamp struct {
	Size     int64 `json:"size"`
	Modified int64 `json:"modified"` // in nanoseconds since the epoch
}

func stampOf(info fs.FileInfo) stamp { return stamp{info.Size(), info.ModTime().UnixNano()} }

func (g *gate) saveInventory() error {
	text, err := json.Marshal(g.inventory)
	if err != nil {
		return err
	}
	return os.WriteFile(g.path+inventoryEnding, text, 0o600)
}

// loadGate returns a gate of an earlier agent, and reports whether that agent has kept it.
func loadGate(a *area, name string) (g *gate, isKept bool) {
	g = &gate{area: a, path: filepath.Join(a.path, name)}
	text, err := os.ReadFile(g.path + keptEnding)
	isKept = err == nil
	if !isKept {
		text, _ = os.ReadFile(g.path + inventoryEnding)
	}
	if json.Unmarshal(text, &g.inventory) != nil {
		g.inventory = inventory{} // isOwn does without it.
	}
	return g, isKept
}

// isOwn reports whether a file is as the agent has written it. All other files are foreign, because they may be the only
// copy of a job's work.
func (g *gate) isOwn(name string, entry fs.DirEntry) bool {
	info, err := entry.Info()
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	if g.Files == nil { // The agent has died while it made the copy, or was older than 0.13.
		return info.Mode().Perm() == readOnly
	}
	written, isListed := g.Files[name]
	hasLostContent := info.Size() == 0 // as after a power cut
	return isListed && (written == stampOf(info) || hasLostContent)
}

// foreignFiles returns the paths of at most maxForeign foreign files. A directory that cannot be read counts as one.
func (g *gate) foreignFiles() (paths []string) {
	root, err := os.OpenRoot(g.path)
	if err != nil {
		return nil
	}
	defer root.Close()
	_ = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error { // The function handles all errors.
		if errors.Is(err, fs.ErrNotExist) || err == nil && (entry.IsDir() || g.isOwn(name, entry)) {
			return nil
		}
		paths = append(paths, filepath.Join(g.path, filepath.FromSlash(name)))
		if len(paths) == maxForeign {
			return fs.SkipAll
		}
		return nil
	})
	return paths
}

// discard removes the gate, unless it contains foreign files, which it returns.
func (g *gate) discard() (foreign []string) {
	if !g.area.isInPlace() {
		return nil
	}
	if foreign = g.foreignFiles(); foreign != nil {
		return foreign
	}
	g.removeOwn()
	if err := os.Remove(g.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return g.foreignFiles() // A process has written there since the comparison.
	}
	_ = os.Remove(g.path + inventoryEnding) // At most one of the two exists.
	_ = os.Remove(g.path + keptEnding)
	return nil
}

// removeOwn removes the agent's files, and the directories that are empty afterwards. It ignores errors, because a
// leftover does no harm.
func (g *gate) removeOwn() {
	root, err := os.OpenRoot(g.path) // The job's account may own the gate, and may have put links there.
	if err != nil {
		return
	}
	defer root.Close()
	var dirs []string
	_ = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case entry.IsDir():
			dirs = append(dirs, name)
			_ = root.Chmod(name, 0o700)
		case g.isOwn(name, entry):
			_ = root.Remove(name)
		}
		return nil //nolint:nilerr // What cannot be read stays where it is.
	})
	for _, dir := range slices.Backward(dirs) {
		_ = root.Remove(dir)
	}
}
