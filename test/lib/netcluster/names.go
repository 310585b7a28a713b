package netcluster

import (
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// SetName sets a name in the hosts file of one host. An invalid address removes the name.
func (n *Net) SetName(host, name string, addr netip.Addr) {
	n.tb.Helper()
	h := n.Host(host)
	if addr.IsValid() {
		h.names[name] = addr
	} else {
		delete(h.names, name)
	}
	testutil.Must(n.tb, h.writeNames())
}

// writeNames rewrites the hosts file in place, because it is bind-mounted. It truncates after writing,
// so that readers never see an empty file.
func (h *Host) writeNames() error {
	var b strings.Builder
	b.WriteString("127.0.0.1 localhost\n")
	for _, name := range slices.Sorted(maps.Keys(h.names)) {
		fmt.Fprintf(&b, "%s %s\n", h.names[name], name)
	}
	f, err := os.OpenFile(h.file, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.WriteAt([]byte(b.String()), 0); err != nil {
		return err
	}
	return f.Truncate(int64(b.Len()))
}

// Move gives a host another address. If updateNames is set, its name is updated on all hosts. Faults must
// have been healed, because they match addresses.
func (n *Net) Move(name, address string, updateNames bool) {
	n.tb.Helper()
	h := n.Host(name)
	addr, err := netip.ParseAddr(address)
	testutil.Must(n.tb, err)
	// Delete the old address first: deleting a primary address also deletes the secondary ones.
	change := fmt.Sprintf("addr delete %s/%d dev %s\naddr add %s/%d dev %s\n", h.Addr, bits, device, addr, bits, device)
	testutil.Must(n.tb, run(change, "ip", "-netns", h.namespace, "-batch", "-"))
	h.Addr = addr
	if updateNames {
		for _, other := range n.hosts {
			n.SetName(other.Name, name, addr)
		}
	}
}
