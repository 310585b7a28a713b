package states

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestVotesOfAnOlderVersionOutdateTheFile(t *testing.T) {
	for _, name := range []string{"grants.db", "votes.db"} {
		w := open(t, t.TempDir())
		votes := filepath.Join(w.dir, name)
		for range 2 { // the second time, the first votes are in the way
			must(t, errors.Join(w.put("k", []byte("1")), w.Close(), os.WriteFile(votes, nil, 0o600)))
			w = open(t, w.dir)
			if w.want.Age != 0 || len(w.want.Cells) > 0 {
				t.Errorf("%s: it still has %+v", name, w.want)
			}
			if _, err := os.Stat(votes); err == nil {
				t.Errorf("%s would outdate the next states too", name)
			}
		}
	}
}
