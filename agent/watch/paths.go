package watch

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/readfile"
)

// dirRole says which files of a watched directory are loaded without being named.
type dirRole uint8

const (
	parentDir dirRole = iota // none
	configDir                // those that config.Loads accepts, and those of limits.d
	wholeDir                 // any, as in a directory of crontabs
)

// watchPaths selects the directories to watch, and the events in them that can affect a configuration.
type watchPaths struct {
	// dirs has resolved paths, because events use only one name for each directory.
	dirs map[string]dirRole
	// names has each element of the files' paths and of their link targets. They are in lower case, because
	// some file systems ignore case.
	names map[string]bool
	links *readfile.Links
}

// newWatchPaths watches the directories that cfg lists, and those that contain one of its files, a
// symbolic link that leads to one, or the target of such a link.
func newWatchPaths(cfg *config.Config) watchPaths {
	p := watchPaths{dirs: map[string]dirRole{}, names: map[string]bool{}, links: new(readfile.Links)}
	visited := map[string]bool{}
	for _, path := range cfg.Files {
		p.addDir(filepath.Dir(path), parentDir)
		p.addElements(path, visited)
		switch info, err := readfile.Stat(path); {
		case err != nil || !info.IsDir():
		case slices.Contains(cfg.Crontabs, path), cfg.PatternDirs[path]:
			p.addDir(path, wholeDir)
		default:
			p.addDir(path, configDir)
		}
	}
	return p
}

// addDir adds a directory and returns its resolved path.
func (p watchPaths) addDir(dir string, role dirRole) string {
	if resolved, err := p.links.ResolveDir(dir); err == nil {
		dir = resolved
	}
	p.dirs[dir] = max(p.dirs[dir], role)
	return dir
}

// addElements adds the elements of a path, and follows those that are symbolic links.
func (p watchPaths) addElements(path string, visited map[string]bool) {
	for ; !visited[path]; path = filepath.Dir(path) {
		visited[path] = true
		p.names[strings.ToLower(filepath.Base(path))] = true
		if target, err := readLink(path); err == nil {
			if dir := p.addDir(filepath.Dir(path), parentDir); !filepath.IsAbs(target) {
				target = filepath.Join(dir, target)
			}
			target = filepath.Clean(target)
			p.addDir(filepath.Dir(target), parentDir)
			p.addElements(target, visited)
		}
	}
}

// match reports whether an event for a path can affect the configuration.
func (p watchPaths) match(path string) bool {
	name, role := filepath.Base(path), p.dirs[filepath.Dir(path)]
	return p.names[strings.ToLower(name)] || role == wholeDir || role == configDir && (config.Loads(name) || filepath.Ext(name) == ".conf")
}

// readLink has a time limit, because a configuration may refer to files on a mount that hangs.
func readLink(path string) (string, error) {
	return readfile.Within(path, func() (string, error) { return os.Readlink(path) })
}
