package jobspec

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/jobfiles"
)

func TestChecksumCoversOnlyWhatRuns(t *testing.T) {
	files := func(sum string) *jobfiles.Set {
		return &jobfiles.Set{Files: []*jobfiles.File{{Name: "report.sql", Sum: sum}}}
	}
	original := Job{Name: "report", Command: Command{Line: "psql postgres://app:first@db"}, Files: files("a")}
	for name, tt := range map[string]struct {
		edit    func(*Job)
		differs bool
	}{
		"command":   {func(j *Job) { j.Command.Line += " -q" }, true},
		"condition": {func(j *Job) { j.Condition.Line = "true" }, true},
		"cleanup":   {func(j *Job) { j.Cleanup.Line = "true" }, true},
		"file":      {func(j *Job) { j.Files = files("b") }, true},
		"name":      {func(j *Job) { j.Name = "summary" }, false},
		"password":  {func(j *Job) { j.Command.Line = "psql postgres://app:second@db" }, false},
	} {
		edited := original
		tt.edit(&edited)
		assert.Equal(t, tt.differs, edited.Checksum() != original.Checksum(), "whether a new %s changes the checksum", name)
	}
}
