//go:build unix

package run

import "testing"

func TestOptionalDirectory(t *testing.T) {
	for dir, want := range map[string]string{"/dev": "/dev\n", "/dev/null": "/\n", "/missing": "/\n"} {
		spec := shell("pwd")
		spec.Dir, spec.DirOptional = dir, true
		if r := finish(t, Start(spec)); r.Stdout.Text != want {
			t.Errorf("%s: %+v", dir, r)
		}
	}
}
