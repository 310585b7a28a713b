package core

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The node has loaded only the second rename, so it takes b for the ID until it finds the first rename in the states.
func TestNodeThatMissedTheFirstOfTwoRenamesLearnsTheID(t *testing.T) {
	firstRename := loadFiles(Names{}, 0, "a", "b<a").Stored("a")
	names := loadFiles(Names{}, 10*hour, "c<b").Resolve([]NamedJob{{Name: "c", RenamedFrom: "b"}}, firstRename, noStateInUse, 12*hour)
	assert.Equal(t, JobID("a"), names.ID("c"), "ID")
	assert.Equal(t, []string{"b", "a"}, names.Former("c"), "former names")
}
