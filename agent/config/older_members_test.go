package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFirstSettingAfterARelease(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ file, text, release, want string }{
		"a key of a job":         {"a.yaml", "jobs:\n- {name: a, script: a.sh}", "0.11", "script (a.yaml:2)"},
		"a key in the defaults":  {"a.yaml", "defaults: {files: [a.sql]}", "0.11", "files (a.yaml:1)"},
		"a key in HCL":           {"a.hcl", "job \"a\" {\n  script = \"a.sh\"\n}", "0.11", "script (a.hcl:2)"},
		"a key of that release":  {"a.yaml", "jobs: [{name: a, script: a.sh}]", "0.12", ""},
		"a key without a number": {"a.yaml", "jobs: [{name: a, command: x}]", "0.1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			b := &Bundle{Files: map[string][]byte{c.file: []byte(c.text)}}
			assert.Equal(t, c.want, b.firstSettingAfter(c.release))
		})
	}
}
