package health

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSelfReportLetsThePreviousReleaseRepair(t *testing.T) {
	data, err := json.Marshal(SelfReport{})
	require.NoError(t, err)
	assert.JSONEq(t, `{"upgraded":true}`, string(data))
	assert.NoError(t, json.Unmarshal(data, new(SelfReport)))
}
