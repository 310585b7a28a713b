//go:build unix

package run

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOptionalDirectory(t *testing.T) {
	for dir, want := range map[string]string{"/dev": "/dev\n", "/dev/null": "/\n", "/missing": "/\n"} {
		spec := shell("pwd")
		spec.Dir, spec.DirOptional = dir, true
		r := finish(t, Start(spec))
		assert.Equal(t, want, r.Stdout.Text, "working directory for %s; start error: %q", dir, r.StartError)
	}
}
