package testutil

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"testing"
)

// Ports must be known before an agent binds them, because they are in the peer lists of the other
// nodes. An ephemeral port could be taken between its release and that bind. So ports come from blocks
// below the ephemeral range. A process reserves a block by listening on its first port.
const (
	firstPort = 10200 // Chromium refuses to connect to 10080.
	lastPort  = 32000
	blockSize = 200
)

var ports portPool

type portPool struct {
	mu     sync.Mutex
	owners []net.Listener // one for each reserved block, open until the process exits
	next   int
	end    int
}

// FreePorts returns n unused ports of 127.0.0.1. It never returns a port twice.
func FreePorts(tb testing.TB, n int) []int {
	tb.Helper()
	free := make([]int, 0, n)
	for len(free) < n {
		port, err := ports.take()
		if err != nil {
			tb.Fatal(err)
		}
		free = append(free, port)
	}
	return free
}

func (p *portPool) take() (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		if p.next == p.end {
			if err := p.takeBlock(); err != nil {
				return 0, err
			}
		}
		port := p.next
		p.next++
		if l, err := net.Listen("tcp", loopback(port)); err == nil {
			return port, l.Close()
		}
	}
}

// takeBlock reserves a new block. Earlier blocks stay reserved, because their ports may be in use.
func (p *portPool) takeBlock() error {
	blocks := (lastPort - firstPort) / blockSize
	var errs []error
	for _, i := range rand.Perm(blocks) {
		first := firstPort + i*blockSize
		l, err := net.Listen("tcp", loopback(first))
		if err != nil {
			errs = append(errs, err)
			continue
		}
		p.owners = append(p.owners, l)
		p.next, p.end = first+1, first+blockSize
		return nil
	}
	return fmt.Errorf("no block of ports is free: %w", errors.Join(errs...))
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
