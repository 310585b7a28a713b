package command

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/command/base"
)

func TestInvalidOptionsOfAPause(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, nil)}
	for options, want := range map[string]string{
		"-until 25:00":         "expected a time such as 09:00",
		"-wait -from 09:00":    "-wait cannot be combined with -from",
		"-wait -node a":        "-wait needs a pause on all nodes",
		"-wait -cluster=false": "-wait needs a pause on all nodes",
	} {
		run(t, env, append([]string{"pause", "backup"}, strings.Fields(options)...)...).expect(t, base.ExitMisuse, nil, []string{want})
	}
}
