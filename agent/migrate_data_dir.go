package agent

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/yacron2/yacron2/internal/readfile"
)

// Version 0.11 had one default data directory for each command line. These directories are never moved, so that a
// downgrade finds them. The account's default directory becomes a link to the first of them that is used again.

// hashedDataDir returns the default data directory that version 0.11 has for these options.
func (o Options) hashedDataDir() string {
	paths := o.configPaths()
	sum := sha256.Sum256([]byte(strings.Join(append(paths, o.NodeName), "\x00")))
	return filepath.Join(filepath.Dir(o.Account.DataDir), fmt.Sprintf("%.40s-%x", filepath.Base(paths[0]), sum[:6]))
}

// formerDataDir returns the directory of version 0.11 to use instead of the account's directory, or "". If the account's
// directory is a link, it returns the link's target, so that each directory has only one name and one mark.
func (o Options) formerDataDir() string {
	hashed := o.hashedDataDir()
	if _, err := readfile.Stat(hashed); err == nil && checkDirOwner(hashed) == nil {
		return hashed
	}
	if target, err := os.Readlink(o.Account.DataDir); err == nil && filepath.IsLocal(target) && checkDirOwner(o.Account.DataDir) == nil {
		return filepath.Join(filepath.Dir(o.Account.DataDir), target)
	}
	return ""
}

// linkHashedDataDir gives a directory of version 0.11 the name of the account's directory, if that name is free. The
// agent then keeps its data when its options change.
func (b *base) linkHashedDataDir() {
	if b.dataInUse != b.opts.hashedDataDir() {
		return
	}
	if err := os.Symlink(filepath.Base(b.dataInUse), b.opts.Account.DataDir); err != nil && !errors.Is(err, fs.ErrExist) {
		b.log.Warn("cannot link the default data directory: set dataDir before you change the agent's options", "data-dir", b.dataInUse, "error", err)
	}
}
