package jobspec

import (
	"strings"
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

func TestRequiredVariables(t *testing.T) {
	for line, want := range map[string]string{
		`rm -r "cache/$B" ${A} $A`:             "A B",
		`echo $A-x ${B%/} ${#C} ${D:?}`:        "A B C D",
		`echo ${A:-x} ${B-} ${C:=x} ${D:+x}`:   "",
		`[ -z "${A:-}" ] || use $A`:            "",
		`A=$(cat a);B=2; export C=3; x $A$B$C`: "",
		`docker run -e A=$A -e "B=${B}" x`:     "A B",
		`A="Bearer $A" x; B=$C x $B`:           "A C",
		`x --A=1 $A`:                           "A",
		`for A in B; do x $A $B; done`:         "B",
		"# was $A\nx $B":                       "B",
		"  # set A=1, or read B\nx $A $B":      "A B",
		`read -r A B <file; x $A $B`:           "",
	} {
		assert.Equal(t, want, strings.Join(Command{Line: line}.RequiredVariables(), " "), "variables of %s", line)
	}
}
