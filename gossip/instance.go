package gossip

import (
	"crypto/rand"
	"encoding/hex"
	"net"
	"strconv"
	"strings"
)

// instanceLen is the length of an instance id in hex digits.
const instanceLen = 32

// NewInstanceID returns a random instance ID: 32 lower-case hex digits.
func NewInstanceID() string {
	var b [instanceLen / 2]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// validInstance reports whether s is an instance id as this package writes them.
func validInstance(s string) bool {
	return len(s) == instanceLen && strings.Trim(s, "0123456789abcdef") == ""
}

// memberlist needs an address for every member, but routing uses only the instance id. The address is a
// label derived from the id, so that a peer cannot announce a conflicting one.

// labelPort is the port of every label.
const labelPort = 1

// labelIP returns the unique local IPv6 address that stands for an instance.
func labelIP(instance string) net.IP {
	ip := make(net.IP, net.IPv6len)
	raw, _ := hex.DecodeString(instance)
	copy(ip[1:], raw)
	ip[0] = 0xfd
	return ip
}

// labelAddr is a net.Addr that shows the label of an instance.
type labelAddr string

func (a labelAddr) Network() string { return "yacron2-gossip" }

func (a labelAddr) String() string {
	return net.JoinHostPort(labelIP(string(a)).String(), strconv.Itoa(labelPort))
}
