package containers

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func testParts(t *testing.T, e *engine) {
	a := startAgent(t, e, `
  - name: guarded
    container: parts
    executionTimeout: 5s
    if: echo "if $WHO" >>/shared/log; test -e /shared/ready
    command: echo "command $WHO" >>/shared/log; test ! -e /shared/slow || sleep 7901; true
    finally: |
      echo "finally $WHO $YACRON2_RESULT" >>/shared/log
      cat /proc/[0-9]*/cmdline >/shared/processes || true`)
	e.deploy(t, service{name: "parts", binds: a.binds()})
	a.prints("guarded", "skipped: the condition (if) exited with code 1")
	a.touch("ready")
	a.must("run", "-wait", "guarded")
	a.touch("slow")
	a.fails("guarded", "timed out")

	want := []string{
		"if parts",
		"if parts", "command parts", "finally parts success",
		"if parts", "command parts", "finally parts timeout",
	}
	assert.Equal(t, want, strings.Split(strings.TrimSpace(a.read("log")), "\n"), "the parts that have run")
	assert.Contains(t, a.read("processes"), "cmdline", "processes during the cleanup")
	assert.NotContains(t, a.read("processes"), "7901", "processes during the cleanup")
}
