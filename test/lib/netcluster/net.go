package netcluster

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Net is a set of hosts on one bridge.
type Net struct {
	tb    testing.TB
	dir   string
	id    string // prefix of its namespace names
	hosts []*Host

	mu    sync.Mutex
	links map[direction]fault // only faulty directions
}

// Host is a network namespace with one link to the bridge.
type Host struct {
	Name      string
	Addr      netip.Addr
	namespace string
	names     map[string]netip.Addr
	file      string // hosts file, bind-mounted on /etc/hosts
}

const (
	device = "eth0" // a host's network interface
	subnet = "10.77.0"
	bits   = 24
)

// nets numbers the networks of this process.
var nets struct {
	sync.Mutex // also serialises calls of "ip netns"
	made       int
}

// New creates a network in which all hosts reach each other by address and by name.
func New(tb testing.TB, names ...string) *Net {
	tb.Helper()
	Require(tb)
	nets.Lock()
	defer nets.Unlock()
	if nets.made++; nets.made == 1 {
		testutil.Must(tb, sweep())
	}
	n := &Net{
		tb: tb, dir: tb.TempDir(), id: fmt.Sprintf("%s%d-%d-", prefix, os.Getpid(), nets.made),
		links: make(map[direction]fault),
	}
	tb.Cleanup(n.remove)
	for i, name := range names {
		h := &Host{
			Name: name, Addr: netip.MustParseAddr(fmt.Sprintf("%s.%d", subnet, i+1)),
			namespace: n.id + strconv.Itoa(i), file: filepath.Join(n.dir, name+".hosts"),
		}
		n.hosts = append(n.hosts, h)
	}
	testutil.Must(tb, n.build())
	return n
}

func (n *Net) bridgeNamespace() string { return n.id + "switch" }

// build creates the namespaces, links and hosts files.
func (n *Net) build() error {
	var namespaces, ports strings.Builder
	fmt.Fprintf(&namespaces, "netns add %s\n", n.bridgeNamespace())
	ports.WriteString("link add switch type bridge mcast_snooping 0\nlink set switch up\n")
	for i, h := range n.hosts {
		fmt.Fprintf(&namespaces, "netns add %s\n", h.namespace)
		fmt.Fprintf(&ports, "link add port%d type veth peer name %s netns %s\n", i, device, h.namespace)
		fmt.Fprintf(&ports, "link set port%d master switch up\n", i)
	}
	if err := run(namespaces.String(), "ip", "-batch", "-"); err != nil {
		return err
	}
	if err := run(ports.String(), "ip", "-netns", n.bridgeNamespace(), "-batch", "-"); err != nil {
		return err
	}
	for _, h := range n.hosts {
		up := fmt.Sprintf("addr add %s/%d dev %s\nlink set %s up\nlink set lo up\n", h.Addr, bits, device, device)
		if err := run(up, "ip", "-netns", h.namespace, "-batch", "-"); err != nil {
			return err
		}
		h.names = make(map[string]netip.Addr)
		for _, other := range n.hosts {
			h.names[other.Name] = other.Addr
		}
		if err := h.writeNames(); err != nil {
			return err
		}
	}
	// Nothing listens at this address, so DNS queries fail immediately.
	return os.WriteFile(n.resolver(), []byte("nameserver 127.0.0.1\noptions timeout:1 attempts:1\n"), 0o644)
}

func (n *Net) resolver() string { return filepath.Join(n.dir, "resolv.conf") }

// Host returns the host of that name.
func (n *Net) Host(name string) *Host {
	n.tb.Helper()
	for _, h := range n.hosts {
		if h.Name == name {
			return h
		}
	}
	n.tb.Fatalf("no host %s", name)
	return nil
}

// Prefix returns the command prefix that runs a program on a host. The program keeps the PID of the
// command.
func (n *Net) Prefix(name string) []string {
	n.tb.Helper()
	const script = `mount --bind "$0" /etc/hosts
		if [ -e /etc/resolv.conf ]; then mount --bind "$1" /etc/resolv.conf; fi
		shift; exec "$@"`
	h := n.Host(name)
	return []string{"ip", "netns", "exec", h.namespace, "sh", "-e", "-c", script, h.file, n.resolver()}
}

// prefix starts the name of every namespace of this package. The PID of its creator follows.
const prefix = "yacron2-"

// remove deletes the network and kills the processes that agents left on its hosts.
func (n *Net) remove() {
	nets.Lock()
	defer nets.Unlock()
	for _, namespace := range append([]string{n.bridgeNamespace()}, n.namespaces()...) {
		if err := removeNamespace(namespace); err != nil {
			n.tb.Error(err)
		}
	}
}

func (n *Net) namespaces() []string {
	var namespaces []string
	for _, h := range n.hosts {
		namespaces = append(namespaces, h.namespace)
	}
	return namespaces
}

// namespaceDir is where "ip netns" keeps named namespaces.
const namespaceDir = "/run/netns"

// removeNamespace removes a namespace, if it exists, after ending the processes in it.
func removeNamespace(namespace string) error {
	if _, err := os.Stat(filepath.Join(namespaceDir, namespace)); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	out, err := exec.Command("ip", "netns", "pids", namespace).Output()
	if err != nil {
		return fmt.Errorf("processes of %s: %w", namespace, err)
	}
	for word := range strings.FieldsSeq(string(out)) {
		if pid, err := strconv.Atoi(word); err == nil {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended meanwhile
		}
	}
	return run("", "ip", "netns", "delete", namespace)
}

// sweep removes the namespaces of test processes that were killed.
func sweep() error {
	entries, err := os.ReadDir(namespaceDir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var errs []error
	for _, e := range entries {
		rest, ours := strings.CutPrefix(e.Name(), prefix)
		number, _, _ := strings.Cut(rest, "-")
		creator, err := strconv.Atoi(number)
		if !ours || err != nil || creator <= 0 {
			continue
		}
		if err := syscall.Kill(creator, 0); errors.Is(err, syscall.ESRCH) {
			errs = append(errs, removeNamespace(e.Name()))
		}
	}
	return errors.Join(errs...)
}

// run runs a program with the given input. Its error includes the program's output.
func run(input, name string, args ...string) error {
	cmd := exec.Command(name, args...)
	cmd.Stdin = strings.NewReader(input)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, bytes.TrimSpace(out.Bytes()))
	}
	return nil
}
