package roster

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMessageHasTheFlagsOfThePreviousRelease(t *testing.T) {
	var sent strings.Builder
	require.NoError(t, new(message).write(&sent))
	assert.Contains(t, sent.String(), `"knows_workers":true,"knows_confined":true,"knows_large_rosters":true`)
}
