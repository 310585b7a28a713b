package command

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/version"
)

func TestVersion(t *testing.T) {
	for _, args := range [][]string{{"version"}, {"-version"}, {"--version"}, {"--vers"}} {
		r := run(t, nil, args...)
		assert.Equal(t, result{code: base.ExitOK, out: version.Version + "\n"}, r, "result of %q", args)
	}
	run(t, nil, "version", "please").expect(t, base.ExitMisuse, nil, []string{`unexpected argument "please"`})
}
