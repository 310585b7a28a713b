package deploy

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
)

func TestPlanShowsVeryLongValuesInFull(t *testing.T) {
	before := strings.Repeat("same\n", maxComparedLines) + "old"
	after := strings.Repeat("same\n", maxComparedLines) + "new"
	var out strings.Builder
	printLineDifference(base.Env{Stdout: &out}, keyChange{Key: "command", Before: &before, After: &after})
	assert.Equal(t, maxComparedLines, strings.Count(out.String(), "- same"), "lines of the old value")
	assert.Equal(t, maxComparedLines, strings.Count(out.String(), "+ same"), "lines of the new value")
}
