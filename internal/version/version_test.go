package version

import "testing"

func TestVersionOf(t *testing.T) {
	for _, c := range []struct{ release, module, want string }{
		{"1.4.0", "v1.3.0", "1.4.0"},
		{"", "v1.4.0", "1.4.0"},
		{"", "v0.0.0-20261222100000-18c2ff9d1a2b", "0.0.0-20261222100000-18c2ff9d1a2b"},
		{"", "(devel)", Source},
		{"", "", Source},
	} {
		if got := versionOf(c.release, c.module); got != c.want {
			t.Errorf("release %q, module %q: %s", c.release, c.module, got)
		}
	}
}
