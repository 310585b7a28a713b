package netcluster

import (
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Upload sends data from one host to another as fast as TCP allows, until stop is called. Limit the Line of either host
// first.
func (n *Net) Upload(from, to string) (stop func()) {
	n.tb.Helper()
	var listener net.Listener
	testutil.Must(n.tb, inNamespace(n.Host(to).namespace, func() (err error) {
		listener, err = net.Listen("tcp", net.JoinHostPort(n.Host(to).Addr.String(), "0"))
		return err
	}))
	defer listener.Close()
	var sender net.Conn
	testutil.Must(n.tb, inNamespace(n.Host(from).namespace, func() (err error) {
		dialer := net.Dialer{Control: useCubic}
		sender, err = dialer.Dial("tcp", listener.Addr().String())
		return err
	}))
	receiver, err := listener.Accept()
	testutil.Must(n.tb, err)

	var ends sync.WaitGroup
	ends.Go(func() { _, _ = io.Copy(io.Discard, receiver) })
	ends.Go(func() {
		for block := make([]byte, 64<<10); ; {
			if _, err := sender.Write(block); err != nil {
				return
			}
		}
	})
	return func() {
		sender.Close()
		receiver.Close()
		ends.Wait()
	}
}

// useCubic selects the most common congestion control. Unlike BBR, it fills the queue of a link.
func useCubic(_, _ string, socket syscall.RawConn) error {
	var failure error
	err := socket.Control(func(fd uintptr) {
		failure = unix.SetsockoptString(int(fd), unix.IPPROTO_TCP, unix.TCP_CONGESTION, "cubic")
	})
	return errors.Join(err, failure)
}

// Traffic returns the number of IP bytes that a host has sent and received.
func (n *Net) Traffic(name string) (bytes int64) {
	n.tb.Helper()
	var counters []byte
	testutil.Must(n.tb, inNamespace(n.Host(name).namespace, func() (err error) {
		counters, err = os.ReadFile("/proc/thread-self/net/netstat")
		return err
	}))
	rows := strings.Split(string(counters), "IpExt:")
	names, values := strings.Fields(rows[1]), strings.Fields(rows[2])
	for i, counter := range names {
		if counter == "InOctets" || counter == "OutOctets" {
			value, err := strconv.ParseInt(values[i], 10, 64)
			testutil.Must(n.tb, err)
			bytes += value
		}
	}
	return bytes
}
