package scheduler

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestProgramIsFoundAfterCommentsAndShellOptions(t *testing.T) {
	for line, want := range map[string]string{
		"set +e\n/opt/dump -v":                               "/opt/dump",
		"set -eu; /opt/dump":                                 "/opt/dump",
		"set -e && /opt/dump":                                "/opt/dump",
		"# a || b\nset -o pipefail # c\n\nset -x\n/opt/dump": "/opt/dump",
		"set +e\n/opt/dump || /opt/other":                    "",
		"set +e\n/opt/dump \\\n|| /opt/other":                "",
		"set -- $(install-dump)\n/opt/dump":                  "",
		"set -- /opt/dump":                                   "",
		"setup\n/opt/dump":                                   "",
		"# /opt/dump":                                        "",
	} {
		afterShell := programsOf(&jobspec.Job{Command: jobspec.Command{Line: line}})[1:]
		assert.Equal(t, want, strings.Join(afterShell, " "), "programs of %q", line)
	}
}
