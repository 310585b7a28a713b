package syntax

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config/tree"
)

func hidesNothing(int, int) bool { return false }

func TestDuplicatesInLongHCLMapping(t *testing.T) {
	var keys string
	for i := range 2 * scannedKeys {
		keys += fmt.Sprintf("A%d = 1\n", i)
	}
	src := &tree.Source{Text: []byte("a = {\n" + keys + keys + "}"), Dialect: tree.HCL}
	_, problems := ParseHCL(src, anyValue, hidesNothing)
	assert.Len(t, problems.Errors(), 2*scannedKeys, "each duplicate key should be an error")
}
