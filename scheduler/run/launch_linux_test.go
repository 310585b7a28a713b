package run

import (
	"testing"

	"github.com/yacron2/yacron2/test/testutil"
)

func TestAnotherAccountOpensItsStreamsByName(t *testing.T) {
	testutil.Root(t)
	spec := shell("test -r /dev/stdin && echo out >/dev/stdout && echo err >/dev/stderr")
	spec.Cred = &Credential{UID: 65534, GID: 65534}
	spec.Dir = "/"
	spec.Input = "in\n"
	if r := finish(t, Start(spec)); r.Stdout.Text != "out\n" || r.Stderr.Text != "err\n" {
		t.Errorf("%+v", r)
	}
}
