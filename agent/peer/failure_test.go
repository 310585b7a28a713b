package peer

import (
	"fmt"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

func TestFailuresAreRecognisedByCodeOrByReleasedText(t *testing.T) {
	for released, err := range map[string]error{
		"this firing has already run":                           scheduler.ErrRan,
		"this firing has already run, or it is too old to tell": scheduler.ErrMayHaveRun,
	} {
		sent := encodeFailure(fmt.Errorf("reworded: %w", err))
		if sent.Reason != released {
			t.Errorf("version 0.3.0 does not recognise %q", sent.Reason)
		}
		for _, received := range []api.Start{{Code: sent.Code, Reason: "reworded"}, {Reason: released}} {
			if got := decodeFailure(received); got != err {
				t.Errorf("%+v is decoded as %v, want %v", received, got, err)
			}
		}
	}
	if err := decodeFailure(encodeFailure(scheduler.ErrDisabled)); err != nil {
		t.Errorf("an error without a code is decoded as %v", err)
	}
}
