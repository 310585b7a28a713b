package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

const (
	// minLoginPause and maxLoginPause bound the backoff after a rejected login. Checking a password
	// is expensive for the server.
	minLoginPause, maxLoginPause = time.Second, time.Minute

	authenticate = "/etcdserverpb.Auth/Authenticate"
)

// login maintains the authentication token of a connection. A token expires when it is unused or
// the server restarts. The client library can refresh it too, but sends the old token with that
// request, which etcd 3.4 rejects. It also logs in again for each stream.
type login struct {
	cfg *Config

	// All attempts run in ctx; close ends it.
	ctx    context.Context
	cancel context.CancelFunc

	mu        sync.Mutex // guards the fields below
	last      *attempt   // nil before the first one
	failed    bool       // the last attempt has failed
	notBefore time.Time  // earliest time of the next attempt
	pause     time.Duration
}

// attempt is one login, which concurrent calls share.
type attempt struct {
	done  chan struct{} // closed when the other fields are set
	token string        // "" if authentication is disabled
	err   error
}

func newLogin(cfg *Config) *login {
	l := &login{cfg: cfg}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// unary adds the token to all calls except the login itself, which the server would reject with an expired token.
func (l *login) unary(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	call := func(ctx context.Context) error { return invoke(ctx, method, req, reply, cc, opts...) }
	if method == authenticate {
		return call(ctx)
	}
	return l.do(ctx, cc, call)
}

// stream adds the token to a stream. An expired token is detected only when the stream is read.
func (l *login) stream(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (s grpc.ClientStream, err error) {
	err = l.do(ctx, cc, func(ctx context.Context) error {
		s, err = open(ctx, desc, cc, method, opts...)
		return err
	})
	return s, err
}

// do makes a call with the token. If the server rejects the token, do logs in and repeats the call once.
func (l *login) do(ctx context.Context, cc *grpc.ClientConn, call func(context.Context) error) (err error) {
	var a *attempt
	for range 2 {
		a = l.current(cc, a)
		select {
		case <-a.done:
		case <-ctx.Done():
			return ctx.Err()
		}
		if a.err != nil {
			return a.err
		}
		err = call(withToken(ctx, a.token))
		if !needsLogin(err) {
			break
		}
	}
	return err
}

func withToken(ctx context.Context, token string) context.Context {
	md, _ := metadata.FromOutgoingContext(ctx) // a copy
	md = metadata.Join(md)
	if token != "" {
		md.Set(rpctypes.TokenFieldNameGRPC, token)
	} else {
		md.Delete(rpctypes.TokenFieldNameGRPC) // A watch that reconnects may carry an old token.
	}
	return metadata.NewOutgoingContext(ctx, md)
}

// needsLogin reports whether the token is missing or no longer valid. It compares texts, because a rejected watch
// returns only the text of the error.
func needsLogin(err error) bool {
	return err != nil && slices.ContainsFunc([]error{rpctypes.ErrInvalidAuthToken, rpctypes.ErrAuthOldRevision, rpctypes.ErrUserEmpty},
		func(cause error) bool { return strings.HasSuffix(err.Error(), cause.Error()) })
}

// current returns the newest login attempt. It starts a new attempt on first use, after the server has rejected the
// token, and when the pause after a failure is over. An attempt continues after its caller has timed out, so that the
// next call can use the result on a slow server.
func (l *login) current(cc *grpc.ClientConn, rejected *attempt) *attempt {
	l.mu.Lock()
	defer l.mu.Unlock()
	retryIsDue := l.failed && !time.Now().Before(l.notBefore)
	if l.last == nil || l.last == rejected || retryIsDue {
		a := &attempt{done: make(chan struct{})}
		l.last = a
		l.failed = false
		go l.run(cc, a)
	}
	return l.last
}

func (l *login) run(cc *grpc.ClientConn, a *attempt) {
	defer close(a.done)
	a.token, a.err = l.ask(cc)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failed = a.err != nil
	if !l.failed {
		l.pause = 0
	} else if errors.Is(a.err, rpctypes.ErrAuthFailed) || errors.Is(a.err, rpctypes.ErrPermissionDenied) {
		l.pause = min(max(2*l.pause, minLoginPause), maxLoginPause)
		l.notBefore = time.Now().Add(l.pause)
	}
}

func (l *login) ask(cc *grpc.ClientConn) (token string, err error) {
	request := &etcdserverpb.AuthenticateRequest{Name: l.cfg.Username}
	if l.cfg.Password != nil {
		request.Password, err = l.cfg.Password()
		if err != nil {
			return "", fmt.Errorf("password: %w", err)
		}
	}
	ctx, cancel := context.WithTimeout(l.ctx, l.cfg.ConnectTimeout)
	defer cancel()
	r, err := etcdserverpb.NewAuthClient(cc).Authenticate(ctx, request, grpc.WaitForReady(true))
	err = rpctypes.Error(err)
	if errors.Is(err, rpctypes.ErrAuthNotEnabled) {
		return "", nil
	}
	return r.GetToken(), err
}

// close cancels an attempt in progress and waits for it. Attempts of later calls fail at once.
func (l *login) close() {
	l.cancel()
	l.mu.Lock()
	a := l.last
	l.mu.Unlock()
	if a != nil {
		<-a.done
	}
}
