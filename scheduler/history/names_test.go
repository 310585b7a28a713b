package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/core"
)

// The scheduler must not catch up the firings of an ended pause.
func TestRenamedJobKeepsItsEndedPauses(t *testing.T) {
	eachDB(t, DefaultLimits(), func(t *testing.T, h *DB, reopen func() *DB) {
		pause := Span{First: epoch.Add(-2 * time.Hour), Last: epoch.Add(-time.Hour)}
		require.NoError(t, h.Pauses.Set(Pause{Job: "old", Since: pause.First}))
		_, err := h.Pauses.Clear("old", pause.Last)
		require.NoError(t, err)

		h.SetNames(core.NewNames([]core.Naming{{Name: "new", ID: "old", Key: "new", From: "old", At: core.TimeOf(epoch)}}), "")
		assert.Equal(t, []Span{pause}, h.Pauses.Ended("new"), "ended pauses")
		assert.Equal(t, []Span{pause}, reopen().Pauses.Ended("new"), "ended pauses after a restart")
	})
}
