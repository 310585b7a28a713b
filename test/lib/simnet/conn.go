// Package simnet connects simulated hosts in memory, so that they can run in a synctest bubble.
package simnet

import (
	"bytes"
	"context"
	"net"
	"net/netip"
	"time"
)

// End describes one end of a connection, and the link from there to the other end.
type End struct {
	Address netip.AddrPort
	// Alive ends when the process at this end crashes.
	Alive context.Context
	// Latency returns how long data that is sent now takes to arrive.
	Latency func() time.Duration
	// Pass waits while the link is cut. The data is dropped if Pass returns false.
	Pass func() bool
}

// Listener is a net.Listener that accepts the connections made with Connect.
type Listener struct {
	address netip.AddrPort
	conns   chan net.Conn
	open    context.Context
	close   context.CancelFunc
}

// Listen returns a listener that is closed at the latest when alive ends.
func Listen(alive context.Context, address netip.AddrPort) *Listener {
	l := &Listener{address: address, conns: make(chan net.Conn, 100)}
	l.open, l.close = context.WithCancel(alive)
	return l
}

// Addr implements net.Listener.
func (l *Listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.address) }

// Close implements net.Listener.
func (l *Listener) Close() error {
	l.close()
	return nil
}

// IsOpen reports whether the listener still accepts connections.
func (l *Listener) IsOpen() bool { return l.open.Err() == nil }

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.open.Done():
		return nil, net.ErrClosed
	}
}

// Connect queues a new connection for Accept, and returns the client's end.
func (l *Listener) Connect(client, server End) net.Conn {
	clientConn, near := net.Pipe()
	serverConn, far := net.Pipe()
	client.relay(near, far)
	server.relay(far, near)
	l.conns <- conn{serverConn, server.Address, client.Address}
	return conn{clientConn, client.Address, server.Address}
}

// relay carries what this end writes to the other end, and then closes the connection.
func (e End) relay(from, to net.Conn) {
	type packet struct {
		data []byte
		due  time.Time
	}
	wire := make(chan packet, 1000)
	stop := context.AfterFunc(e.Alive, func() { from.Close() })
	go func() {
		defer stop()
		defer from.Close()
		defer close(wire)
		for buffer := make([]byte, 16<<10); ; {
			n, err := from.Read(buffer)
			if err != nil || e.Alive.Err() != nil { // A crashed process may write before from is closed.
				return
			}
			wire <- packet{bytes.Clone(buffer[:n]), time.Now().Add(e.Latency())}
		}
	}()
	go func() {
		defer to.Close()
		for p := range wire {
			time.Sleep(time.Until(p.due)) //nolint:forbidigo // simulated latency
			if e.Pass() {
				_, _ = to.Write(p.data) // fails if the other end is closed
			}
		}
		e.Pass()
	}()
}

type conn struct {
	net.Conn
	local, remote netip.AddrPort
}

func (c conn) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }
func (c conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }
