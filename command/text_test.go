package command

import (
	"testing"

	"github.com/yacron2/yacron2/agent/health"
)

func TestShortID(t *testing.T) {
	for id, want := range map[string]string{someID: "2d27fbdf4e8c", "": "", "v1:0f": "0f", "odd": "odd"} {
		if got := health.ShortID(id); got != want {
			t.Errorf("%q is %q in short, want %q", id, got, want)
		}
	}
}
