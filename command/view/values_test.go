package view

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func TestRoundShowsTheValuesOfRemovedParameters(t *testing.T) {
	step := api.Step{Name: "deploy", Run: &api.Run{Values: &api.Values{Received: map[string]string{"VERSION": "1.4"}}}}
	assert.Equal(t, [][]string{{"deploy", "VERSION", "received", "1.4"}}, StepValueRows([]api.Step{step}))
}
