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

func TestTooOld(t *testing.T) {
	for version, want := range map[string]bool{
		"0.1.0": true, "0.10.0": true, "0.10.1-rc1": true,
		"0.11.0": true, "0.12.0": false, Source: false, "1.2.0": false, "": false, "0.0.0-20261222100000-18c2ff9d1a2b": false,
	} {
		if got := TooOld(version); got != want {
			t.Errorf("TooOld(%q) = %t, want %t", version, got, want)
		}
	}
}
