package httpapi

import (
	"container/list"
	"crypto/tls"
	"net"
	"net/http"
	"sync"

	"github.com/hashicorp/go-hclog"
)

// Limits of the open connections.
const (
	maxConnections = 4096
	minConnections = 64
	// descriptorShare: at most a quarter of the file descriptors, since jobs and cluster
	// need some too.
	descriptorShare = 4
)

func connectionLimit() int {
	return max(minConnections, min(maxConnections, descriptorLimit()/descriptorShare))
}

// connections limits how many connections are open on all addresses. Beyond the limit it closes
// the one that has waited longest for a request, so that idle connections and incomplete
// requests do not block others. If all are busy, it closes the newest.
type connections struct {
	log   hclog.Logger
	limit int

	mu      sync.Mutex
	open    map[net.Conn]*list.Element // nil: busy with a request
	waiting list.List                  // of net.Conn, the one that has waited longest first
	warned  bool
}

func newConnections(log hclog.Logger, limit int) *connections {
	return &connections{log: log, limit: limit, open: make(map[net.Conn]*list.Element)}
}

// changed is the http.Server.ConnState callback.
func (c *connections) changed(conn net.Conn, state http.ConnState) {
	if victim := c.track(conn, state); victim != nil {
		if t, ok := victim.(*tls.Conn); ok {
			victim = t.NetConn() // without the TLS closing message, which could block
		}
		_ = victim.Close()
	}
}

// track records a change and returns the connection to close for it, if any.
func (c *connections) track(conn net.Conn, state http.ConnState) (victim net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.open[conn]; e != nil {
		c.waiting.Remove(e)
		c.open[conn] = nil
	}
	switch state {
	case http.StateNew, http.StateIdle:
		c.open[conn] = c.waiting.PushBack(conn)
	case http.StateActive:
		c.open[conn] = nil
	case http.StateHijacked, http.StateClosed:
		delete(c.open, conn)
		if len(c.open) < c.limit/2 {
			c.warned = false
		}
	}
	if len(c.open) <= c.limit {
		return nil
	}
	if !c.warned {
		c.warned = true
		c.log.Warn("too many connections: closing the longest-idle ones", "limit", c.limit)
	}
	front := c.waiting.Front()
	if front == nil {
		return nil // the new state added no connection
	}
	victim = c.waiting.Remove(front).(net.Conn)
	delete(c.open, victim)
	return victim
}
