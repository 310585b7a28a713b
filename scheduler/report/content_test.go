package report

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDefaultBodyHasDescription(t *testing.T) {
	for _, hook := range []Hook{OnFailure, OnMiss, OnApproval} {
		r := &Report{Hook: hook, Job: "j", Node: "a", Description: "Ask {{ name }}."}
		_, body, err := r.variables().message(nil, nil)
		require.NoError(t, err, "message of %s", hook)
		assert.Contains(t, body, "node a.\nAsk {{ name }}.\n", "body of %s", hook)
	}
}
