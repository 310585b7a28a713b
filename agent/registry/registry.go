// Package registry lists the running agents of an account, so that commands find them and they find each other. The
// list is a directory whose path depends only on the user ID; see [Own]. Each agent keeps an [Entry] there, and
// [Dir.Agents] reads the entries.
//
// The directory contains these files:
//
//	ID.json    an [Agent]
//	ID.lock    locked for as long as that agent runs
//	turn       locked while an agent decides whether it may start
//	HASH.sock  the private socket of an agent
//	HASH.data  a link to a default data directory that an agent has used
package registry

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/internal/safefile"
)

// Variable is the environment variable that replaces the directory. If it is empty, there is no registry.
const Variable = "YACRON2_AGENTS_DIR"

const (
	entrySuffix   = ".json"
	lockSuffix    = ".lock"
	socketSuffix  = ".sock"
	dataDirSuffix = ".data"
	turnFile      = "turn"
)

// ErrOccupied means that a different account controls the directory, so that nothing in it can be trusted.
var ErrOccupied = errors.New("is not a directory that only this account can change")

// Dir is the absolute path of a registry. The zero value lists nothing and stores nothing.
type Dir string

// Own returns the registry of this process's account. It is not in the home directory, which an account may lack, nor in
// XDG_RUNTIME_DIR, which differs between sessions and is removed at logout.
func Own() Dir {
	name := "yacron2-agents-" + strconv.Itoa(os.Geteuid())
	dir, isSet := os.LookupEnv(Variable)
	switch {
	case runtime.GOOS == "windows", isSet && dir == "":
		return ""
	case filepath.IsAbs(dir):
		return Dir(filepath.Clean(dir))
	case os.Geteuid() != 0:
		return Dir("/tmp/" + name)
	case runtime.GOOS == "linux":
		return Dir("/run/" + name)
	}
	return Dir("/var/run/" + name)
}

// Agent describes a running agent. Agents and commands of other versions read it too.
type Agent struct {
	PID    int      `json:"pid"`
	Config []string `json:"config,omitempty"` // the paths of its configuration
	// IsStarting is set until the agent has bound its addresses. It may still refuse to start.
	IsStarting bool     `json:"starting,omitempty"`
	Addresses  []string `json:"addresses,omitempty"` // of its API, in the form that -address accepts
	IsPrivate  bool     `json:"private,omitempty"`   // the addresses are private sockets
	// Jobs identifies the agent's jobs, if it has a default data directory.
	Jobs []string `json:"jobs,omitempty"`
}

// String names the agent for the user.
func (a Agent) String() string {
	return fmt.Sprintf("process %d with %s", a.PID, strings.Join(a.Config, ", "))
}

// Agents returns the agents that are running. The error can be ErrOccupied.
func (d Dir) Agents() ([]Agent, error) { return d.agentsExcept("") }

func (d Dir) agentsExcept(ownID string) (agents []Agent, err error) {
	ids, err := d.list(entrySuffix)
	for _, id := range ids {
		if id == ownID || !isLocked(d.path(id+lockSuffix)) {
			continue
		}
		var agent Agent
		data, err := os.ReadFile(d.path(id + entrySuffix))
		if err == nil && json.Unmarshal(data, &agent) == nil { // Otherwise the agent has just stopped.
			agents = append(agents, agent)
		}
	}
	return agents, err
}

// Socket returns the path for the private socket of an agent. The same identity gives the same path.
func (d Dir) Socket(identity string) string { return d.path(hash(identity) + socketSuffix) }

// RememberDataDir adds a default data directory to the result of DataDirs.
func (d Dir) RememberDataDir(dataDir string) error {
	if err := d.check(); err != nil {
		return err
	}
	if err := os.Symlink(dataDir, d.path(hash(dataDir)+dataDirSuffix)); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// DataDirs returns the default data directories that agents have used, including agents that have stopped.
func (d Dir) DataDirs() (dataDirs []string) {
	names, _ := d.list(dataDirSuffix) // Entry.Write reports the error.
	for _, name := range names {
		if target, err := os.Readlink(d.path(name + dataDirSuffix)); err == nil {
			dataDirs = append(dataDirs, target)
		}
	}
	return dataDirs
}

// list returns the names of the files that have a suffix, without that suffix. A missing directory is empty.
func (d Dir) list(suffix string) (names []string, err error) {
	err = d.check()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	files, err := os.ReadDir(string(d))
	for _, file := range files {
		if name, ok := strings.CutSuffix(file.Name(), suffix); ok {
			names = append(names, name)
		}
	}
	return names, err
}

// check returns an error unless the directory exists and can be trusted. Any account can create its path in /tmp.
func (d Dir) check() error {
	info, err := os.Lstat(string(d))
	if err != nil {
		return err
	}
	othersCanWrite := info.Mode().Perm()&0o022 != 0
	if !info.IsDir() || !safefile.IsOwn(string(d)) || othersCanWrite {
		return fmt.Errorf("%s %w", d, ErrOccupied)
	}
	return nil
}

func (d Dir) path(name string) string { return filepath.Join(string(d), name) }

// hash turns a text into a file name that is short enough for a socket.
func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x", sum[:5])
}
