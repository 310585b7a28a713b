package lease

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestWarnings(t *testing.T) {
	log := &testutil.Buffer{}
	logger := hclog.New(&hclog.LoggerOptions{Output: log})
	var w warnings
	var now time.Duration
	// An hour in which a call fails ten times a second, first in one way, then in two.
	for i := range 36000 {
		now += 100 * time.Millisecond
		err := fmt.Errorf("no answer within %d ms", i)
		if i >= 18000 && i%2 == 0 {
			err = errors.New("refused")
		}
		w.warn(logger, now, "it fails", err)
	}
	// One in ten minutes, then one in ten seconds.
	if n := log.Count("it fails"); n < 3+179 || n > 3+181 {
		t.Errorf("%d lines", n)
	}
	if log.Count("failures-not-logged=5999") != 3 {
		t.Error("the failures that are left out are not counted")
	}
}
