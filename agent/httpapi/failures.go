package httpapi

import (
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"
)

// Rate limit for invalid tokens: a burst, to allow for a token rollout, then one per second.
const (
	failuresAtOnce = 30
	failingClients = 4096 // how many are remembered
)

// failureLimit limits the requests with a wrong token for each client, and logs who exceeds
// it. Several programs can share an address, so it must not block valid tokens.
type failureLimit struct {
	log hclog.Logger

	mu      sync.Mutex
	clients map[string]*failingClient
}

type failingClient struct {
	*rate.Limiter
	logged time.Time
}

func newFailureLimit(log hclog.Logger) *failureLimit {
	return &failureLimit{log: log, clients: make(map[string]*failingClient)}
}

// allow counts a wrong token, and reports whether the client is below the limit. Clients of
// a unix socket have no name and no limit.
func (f *failureLimit) allow(client string) bool {
	if client == "" {
		return true
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	c := f.clients[client]
	if c == nil {
		if len(f.clients) >= failingClients {
			clear(f.clients)
		}
		c = &failingClient{Limiter: rate.NewLimiter(1, failuresAtOnce)}
		f.clients[client] = c
	}
	if c.Allow() {
		return true
	}
	if time.Since(c.logged) > time.Minute {
		c.logged = time.Now()
		f.log.Warn("too many requests with a wrong token: rate limiting the client", "from", client)
	}
	return false
}

// clientOf returns the rate limit key of a request: the IPv4 address, the IPv6 /64 network, or "" for
// a unix socket. X-Forwarded-For is ignored because clients can forge it.
func clientOf(r *http.Request) string {
	remote, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return ""
	}
	addr := remote.Addr().Unmap().WithZone("")
	if addr.Is6() {
		return netip.PrefixFrom(addr, 64).Masked().String()
	}
	return addr.String()
}
