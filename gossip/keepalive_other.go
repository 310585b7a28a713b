//go:build !linux

package gossip

import (
	"net"
	"time"
)

// unacknowledged reports nothing on this system, so only pongTimeout applies.
func unacknowledged(net.Conn) (unheard, roundTrip time.Duration) { return 0, 0 }
