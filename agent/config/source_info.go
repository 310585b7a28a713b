package config

import (
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// sourceInfo is what the loader knows about a file, besides its text.
type sourceInfo struct {
	root   string  // the configuration directory, as an absolute path; "" in a Bundle
	bundle *Bundle // nil: the file is not part of one

	public   bool     // all users on this machine can read the file
	secretAt tree.Pos // a secret in a public file; line 0: none

	hidden  []span // the parts that diagnostics must not show; computed when first needed
	scanned bool   // hidden has been computed
}

// infoOf returns the sourceInfo of a file. It attaches an empty one if the file has none yet.
func infoOf(src *tree.Source) *sourceInfo {
	if src.Info == nil {
		src.Info = &sourceInfo{}
	}
	return src.Info.(*sourceInfo)
}

// bundleOf returns the Bundle that contains a file, or nil.
func bundleOf(src *tree.Source) *Bundle { return infoOf(src).bundle }

var errOutside = errors.New("it is not within the configuration directory")

// nameOf returns the path that a value refers to, relative to the configuration directory of s and with slashes.
func nameOf(s *tree.Source, n *tree.Node) (string, error) {
	name := path.Join(path.Dir(strings.TrimPrefix(n.Src.Path, bundledPath)), n.Text)
	if bundleOf(s) == nil {
		name, _ = filepath.Rel(infoOf(s).root, absolute(n.Path())) // After an error, the name is not valid.
		name = filepath.ToSlash(name)
	}
	if path.IsAbs(n.Text) || filepath.IsAbs(n.Text) || strings.Contains(name, `\`) || !fs.ValidPath(name) {
		return "", errOutside
	}
	return name, nil
}

// rootOf returns sourceInfo.root for a file of the host. include is the value that names the file, if any.
func rootOf(path string, include *tree.Node) string {
	if include != nil && isBelow(infoOf(include.Src).root, path) {
		return infoOf(include.Src).root
	}
	return filepath.Dir(path)
}

// isBelow reports whether a path is within a directory, without following links.
func isBelow(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}
