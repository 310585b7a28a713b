package run

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestAnotherAccountOpensItsStreamsByName(t *testing.T) {
	testutil.Root(t)
	spec := shell("test -r /dev/stdin && echo out >/dev/stdout && echo err >/dev/stderr")
	spec.Cred = &Credential{UID: 65534, GID: 65534}
	spec.Dir = "/"
	spec.Input = "in\n"
	r := finish(t, Start(spec))
	assert.Equal(t, "out\n", r.Stdout.Text, "stdout")
	assert.Equal(t, "err\n", r.Stderr.Text, "stderr")
}
