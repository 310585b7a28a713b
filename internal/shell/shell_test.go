package shell

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCommand(t *testing.T) {
	assert.Equal(t, "yacron2 job logs 'a b' -node n", Command("job logs", "a b", "-node", "n"))
	assert.Equal(t, "yacron2 job logs -node n -- -n", Command("job logs", "-n", "-node", "n"))
	assert.Equal(t, "yacron2 repair -lost -- a -n", CommandWith("repair", []string{"a", "-n"}, "-lost"))
	assert.Equal(t, "yacron2 repair", CommandWith("repair", nil))
}
