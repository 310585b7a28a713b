package control

import (
	"flag"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
)

func TestRepeatedCommandLineEndsWithANameThatLooksLikeAnOption(t *testing.T) {
	c := &jobRun{Command: &base.Command{Name: "run", Job: "-n", Flags: base.FlagSet{FlagSet: new(flag.FlagSet)}}, wait: true}
	assert.Equal(t, "yacron2 run -again -wait -set A=1 -- -n", c.commandLine([]string{"-again"}, []string{"-set A=1"}))
}
