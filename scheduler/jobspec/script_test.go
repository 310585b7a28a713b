package jobspec

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/internal/shelltext"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/run"
)

func TestShortPasswordIsMaskedOnlyInItsURL(t *testing.T) {
	const url, output = "pg://app:app@db", "app cannot reach pg://app:app@db"
	const masked = "app cannot reach pg://app:***@db"
	assert.Equal(t, masked, run.Mask(output, EnvVar{Key: "URL", Value: url}.Masked()), "for a variable")
	assert.Equal(t, masked, run.Mask(output, Command{Argv: []string{"psql", url}}.Secrets()), "for a command")
	assert.Empty(t, EnvVar{Key: "URL", Value: url, Secrecy: SecretNever}.Masked(), "with secret: false")
}

func TestScriptCountsLikeACommand(t *testing.T) {
	const text = "load pg://app:long-password@db $B '$C'"
	c := Command{Argv: []string{"load.sh", "'$A'"}, Script: NewScriptText(text, true)}
	assert.Equal(t, []string{"A", "B"}, c.RequiredVariables(), "variables")
	assert.Equal(t, []string{"long-password"}, c.Secrets(), "secrets")

	c.Script = NewScriptText(text, false)
	assert.Equal(t, []string{"A"}, c.RequiredVariables(), "variables of a script in a different language")
	assert.Equal(t, []string{"long-password"}, c.Secrets(), "secrets of a script in a different language")
}

func TestRewrittenScript(t *testing.T) {
	script := jobfiles.NewFile("bin/load", []byte("a\nb"))
	assert.Nil(t, RewrittenScript(script, shelltext.Options{ErrExit: true}), "a script that needs no change")
	for want, options := range map[string]shelltext.Options{
		"c\nb":                 {Rewritten: "c\nb"},
		run.SetupCall + "a\nb": {NeedsPipefail: true},
		run.SetupCall + "c\nb": {Rewritten: "c\nb", CanStop: true},
	} {
		assert.Equal(t, jobfiles.NewFile("bin/load", []byte(want)), RewrittenScript(script, options), "file for %+v", options)
	}
}
