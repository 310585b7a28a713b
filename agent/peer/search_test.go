package peer

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/output"
)

func TestMatchSpansPiecesButNotLines(t *testing.T) {
	for _, partial := range []bool{true, false} {
		s := runSearch{text: "needle"}
		pieces := []output.Piece{{Text: "hay NEE", Partial: partial}, {Text: "dle hay"}}
		assert.Equal(t, partial, slices.ContainsFunc(pieces, s.finds), "match if the line continues: %t", partial)
	}
}
