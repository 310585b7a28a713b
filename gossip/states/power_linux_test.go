package states

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/boltfile"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestWriteSurvivesAPowerCut(t *testing.T) {
	for name, replace := range map[string]bool{"appended record": false, "replaced file": true} {
		t.Run(name, func(t *testing.T) {
			var w *writer
			survived := testutil.AfterPowerCut(t, func(dir string) {
				w = open(t, dir)
				if replace {
					w.limit = 0
				}
				require.NoError(t, w.put("job", []byte("granted")))
			})
			assert.Equal(t, w.want, open(t, survived).want, "content after the power cut")
		})
	}
}

func TestRemovalSurvivesAPowerCut(t *testing.T) {
	survived := testutil.AfterPowerCut(t, func(dir string) {
		require.NoError(t, open(t, dir).Close())
		require.NoError(t, Remove(dir))
	})
	assert.NoFileExists(t, filepath.Join(survived, Name))
}

// If the old votes returned, the next start would delete the states that were written in the meantime.
func TestLegacyVotesStayRetiredAfterAPowerCut(t *testing.T) {
	survived := testutil.AfterPowerCut(t, func(dir string) {
		require.NoError(t, boltfile.Create(filepath.Join(dir, "votes.db")))
		require.NoError(t, retireOldVotes(dir))
	})
	assert.NoFileExists(t, filepath.Join(survived, "votes.db"))
}
