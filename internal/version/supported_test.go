package version

import "testing"

func TestSupports(t *testing.T) {
	for agent, want := range map[string]bool{
		"0.1.0": false, "0.10.0": false, "0.99.0": false, "1.2.0": false,
		Oldest + ".0": true, Oldest + ".3-rc1": true, Source: true, "0.0.0-20261222100000-18c2ff9d1a2b": true,
	} {
		if got := Supports(agent); got != want {
			t.Errorf("Supports(%q) = %t, want %t", agent, got, want)
		}
	}
}
