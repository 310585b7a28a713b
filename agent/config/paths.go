package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"syscall"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/readfile"
)

// This file checks the paths that the agent writes to. The configuration may be meant for another machine, so an
// unusable path is only a warning, and a missing one only a note.

// dataDir returns the agent's data directory, or "" if it has none. top has the top-level keys.
func (l *loader) dataDir(top *tree.Node) string {
	if top.Find("dataDir") == nil {
		return cmp.Or(l.sources.DataDir, l.sources.DefaultDataDir)
	}
	return cmp.Or(l.sources.DataDir, top.Str("dataDir"))
}

// inMemory reports whether the agent is told to run without a data directory.
func (l *loader) inMemory() bool { return l.cfg.InMemory && l.sources.DataDir == "" }

const needsDataDirHint = `remove dataDir: "", or name a directory`

// checkDataDir warns if the agent needs a data directory and cannot have it. top has the top-level keys.
func (l *loader) checkDataDir(top *tree.Node) {
	key := "advertise"
	if l.cfg.Confined {
		key = "confined"
	}
	if n := top.Get("cluster").Get(key); n != nil && l.inMemory() {
		l.Warn(n.Pos, "cluster."+key, key+" needs the dataDir that contains this node's key: without the key, the node cannot be a cluster member",
			needsDataDirHint)
	}
	if l.cfg.DataDir == "" || l.sources.DataDir != "" {
		return
	}
	if _, err := readfile.Dir(l.cfg.DataDir); errors.Is(err, syscall.ENOTDIR) {
		l.Warn(top.Get("dataDir").Pos, "dataDir", diag.Quote(l.cfg.DataDir)+" is not a directory, so the agent does not start", "choose another path")
	}
}

// checkLogFile warns if the agent cannot create its log file. section is the value of logging, or nil.
func (l *loader) checkLogFile(section *tree.Node) {
	path := l.cfg.Logging.File
	if path == "" {
		return
	}
	at := cmp.Or(section.Get("file"), section).Pos
	if _, err := l.disk.stat(filepath.Dir(path)); errors.Is(err, fs.ErrNotExist) {
		l.Note(at, "logging.file", "the directory of the log file does not exist, so the agent does not start on this machine", "mkdir -p "+filepath.Dir(path))
	}
	if info, err := l.disk.stat(path); err == nil && info.IsDir() {
		l.Warn(at, "logging.file", "the log file is a directory, so the agent does not start", "add the name of a file")
	}
}

// Limits of the path of a unix socket, in bytes. The first is that of Linux. The API binds each socket under a
// temporary name, which adds up to 22 bytes to its directory.
const (
	maxSocketPath = 107
	maxSocketDir  = maxSocketPath - 22
)

// checkSocket warns if the API cannot listen on a path.
func (d *decoder) checkSocket(n *tree.Node, key, path string) {
	if len(path) > maxSocketPath || len(filepath.Dir(path)) > maxSocketDir {
		hint := fmt.Sprintf("use a path of at most %d bytes, with a directory part of at most %d bytes", maxSocketPath, maxSocketDir)
		d.Warn(n.Pos, key, "this path is too long for a socket", hint)
	}
	if info, err := d.disk.stat(path); err == nil && info.Mode().Type() != fs.ModeSocket {
		d.Warn(n.Pos, key, diag.Quote(path)+" exists and is not a socket, so the API cannot listen there", "choose another path")
	}
}
