package agent

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/safefile"
)

// An inherited variable or a shared parent directory can lead an agent to the default data directory of a different account.

var errForeignDir = errors.New("belongs to a different account")

// checkDirOwner returns errForeignDir if a directory, or the link to it, belongs to a different account. That does
// not include root, which provides volumes and links for other accounts, and whose own default directory is closed to them.
// Other faults are left to the code that opens the directory.
func checkDirOwner(dir string) error {
	isForeign, _ := readfile.Within(dir, func() (bool, error) {
		return hasForeignOwner(dir, os.Lstat) || hasForeignOwner(dir, os.Stat), nil
	})
	if isForeign {
		return fmt.Errorf("%s %w", dir, errForeignDir)
	}
	return nil
}

func hasForeignOwner(dir string, stat func(string) (fs.FileInfo, error)) bool {
	info, err := stat(dir)
	if err != nil {
		return false
	}
	owner, isOther := otherOwner(info)
	return isOther && owner != 0 && !createsFilesAs(owner, dir)
}

// otherOwner returns the owner of a file, and whether that is known to be a different account.
func otherOwner(info fs.FileInfo) (owner uint32, isOther bool) {
	owner, isKnown := config.FileOwner(info)
	return owner, isKnown && int64(owner) != int64(os.Geteuid())
}

// createsFilesAs reports whether the files that this process creates in a directory get the given owner. Some file systems
// show the account's own files under a different ID, such as NFS with root_squash.
func createsFilesAs(owner uint32, dir string) bool {
	if safefile.Check(dir) != nil {
		return false
	}
	file, err := os.CreateTemp(dir, ".owner-")
	if err != nil {
		return false
	}
	defer os.Remove(file.Name())
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return false
	}
	created, _ := config.FileOwner(info)
	return created == owner
}

// isInForeignHome reports whether the last existing part of a path belongs to a different account, and is in that
// account's home directory.
func isInForeignHome(path string) bool {
	info, err := readfile.Stat(path)
	if parent := filepath.Dir(path); err != nil {
		return parent != path && !errors.Is(err, readfile.ErrTimeout) && isInForeignHome(parent)
	}
	owner, isOther := otherOwner(info)
	if !isOther {
		return false
	}
	account, err := user.LookupId(fmt.Sprint(owner))
	if err != nil || account.HomeDir == "/" { // That is the home of accounts that have none.
		return false
	}
	below, err := filepath.Rel(account.HomeDir, path)
	return err == nil && filepath.IsLocal(below)
}
