package boot

import "testing"

func TestBootIDIsStable(t *testing.T) {
	if first, second := ID(), ID(); first == "" || first != second {
		t.Errorf("the boot IDs are %q and %q", first, second)
	}
}
