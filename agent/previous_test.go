package agent

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestNewRenameIsRefusedDuringAnUpgrade(t *testing.T) {
	jobs := []*jobspec.Job{{Name: "plain"}, {Name: "earlier", RenamedFrom: "a"}, {Name: "new", RenamedFrom: "b"}}
	isNew := func(j *jobspec.Job) bool { return j.Name != "earlier" }
	assert.Empty(t, renamesDuringUpgrade(jobs, isNew, nil), "errors after the upgrade")

	errs := renamesDuringUpgrade(jobs, isNew, []string{"db"})
	require.Len(t, errs, 1, "errors during the upgrade")
	assert.Equal(t, "new", errs[0].Job, "refused job")
}
