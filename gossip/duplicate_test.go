package gossip

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestDuplicateWatch(t *testing.T) {
	for name, c := range map[string]struct {
		refusals []int64 // in seconds
		now      int64
		reported bool
	}{
		"no refusal":            {nil, 0, false},
		"a reboot":              {[]int64{0, 6}, 20, false},
		"two reboots":           {[]int64{0, 100}, 100, false},
		"a copy":                {[]int64{0, 6, 12}, 17, true},
		"a copy that has ended": {[]int64{0, 6, 12}, 43, false},
	} {
		var w duplicateWatch
		for _, at := range c.refusals {
			w.refused(&net.TCPAddr{IP: net.IPv4(192, 0, 2, 7), Port: 1}, time.Unix(at, 0))
		}
		got := w.trouble("web1", time.Unix(c.now, 0))
		assert.Equal(t, c.reported, strings.Contains(got, "192.0.2.7"), "%s: whether the trouble %q names the duplicate", name, got)
		w.reset()
		if got := w.trouble("web1", time.Unix(c.now, 0)); got != "" {
			t.Errorf("%s, after the session has ended: %q", name, got)
		}
	}
}
