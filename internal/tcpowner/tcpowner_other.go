//go:build !linux

package tcpowner

import (
	"errors"
	"net/netip"
)

// OfListener returns errors.ErrUnsupported.
func OfListener(netip.AddrPort) (uid uint32, err error) { return 0, errors.ErrUnsupported }
