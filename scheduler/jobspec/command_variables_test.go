package jobspec

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/run"
)

func TestShortPasswordIsMaskedOnlyInItsURL(t *testing.T) {
	const url, output = "pg://app:app@db", "app cannot reach pg://app:app@db"
	const masked = "app cannot reach pg://app:***@db"
	assert.Equal(t, masked, run.Mask(output, EnvVar{Key: "URL", Value: url}.Masked()), "for a variable")
	assert.Equal(t, masked, run.Mask(output, Command{Argv: []string{"psql", url}}.Secrets()), "for a command")
	assert.Empty(t, EnvVar{Key: "URL", Value: url, Secrecy: SecretNever}.Masked(), "with secret: false")
}
