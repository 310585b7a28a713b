package states

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/yacron2/yacron2/internal/boltfile"
)

// retireOldVotes looks for the votes of a version before 0.3. If there are any, that version has used dir last, and
// states in it are outdated. It removes those, and then renames the votes, so that this happens only once.
func retireOldVotes(dir string) error {
	for _, name := range []string{"grants.db", "votes.db"} {
		votes := filepath.Join(dir, name)
		if _, err := os.Lstat(votes); err != nil {
			continue
		}
		if err := Remove(dir); err != nil {
			return err
		}
		if err := errors.Join(os.Rename(votes, votes+".old"), boltfile.SyncDir(dir)); err != nil {
			return err
		}
	}
	return nil
}
