package etcd

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// health tracks the state of the connection from the results of calls.
type health struct {
	mu sync.Mutex
	// unanswered is the start time of the first call since the last response that timed out or found no etcd leader.
	// It is zero if there is no such call.
	unanswered time.Time
	// broken is why the newest attempt to connect failed, "" if a call was answered since.
	broken string
}

// unary records the result of each attempt. The client library retries some calls until they time
// out, and then returns only the timeout.
func (h *health) unary(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	start := time.Now()
	err := invoke(ctx, method, req, reply, cc, opts...)
	h.observe(start, err)
	return err
}

// observe records the result of a call that began at start.
func (h *health) observe(start time.Time, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	cause := connectionCause(err)
	switch code := codeOf(err); {
	case cause != "":
		h.broken = cause
		h.unanswered = time.Time{}
	case code == codes.Canceled:
	case code == codes.DeadlineExceeded, errors.Is(rpctypes.Error(err), rpctypes.ErrNoLeader):
		if h.unanswered.IsZero() {
			h.unanswered = start
		}
	default:
		h.broken = ""
		h.unanswered = time.Time{}
	}
}

// silent reports whether calls have had no answer for at least the limit.
func (h *health) silent(limit time.Duration) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return !h.unanswered.IsZero() && time.Since(h.unanswered) >= limit
}

// restart notes that there is a new connection.
func (h *health) restart() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.unanswered = time.Time{}
}

// cause returns why there is no connection, "" if there is one or none was needed yet.
func (h *health) cause() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.broken
}

// codeOf returns the gRPC code for a gRPC error or a context error.
func codeOf(err error) codes.Code {
	if code := status.Code(err); code != codes.Unknown {
		return code
	}
	return status.FromContextError(err).Code()
}

// connectionCause returns the network or TLS error behind a failed connection, or "" for other
// errors. gRPC exposes it only as text.
func connectionCause(err error) string {
	if code := status.Code(err); code != codes.Unavailable && code != codes.DeadlineExceeded {
		return ""
	}
	_, text, _ := strings.Cut(err.Error(), "connection error: desc = ")
	quoted, _ := strconv.QuotedPrefix(text) // an error leaves "", which Unquote rejects
	cause, _ := strconv.Unquote(quoted)
	for _, frame := range []string{"transport: ", "Error while dialing: ", "authentication handshake failed: "} {
		cause = strings.TrimPrefix(cause, frame)
	}
	return cause
}
