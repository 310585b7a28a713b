package etcd

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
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
	user     string
	password func() (string, error)
	limit    time.Duration // timeout of one login

	// All logins happen in ctx; close ends it and waits for them.
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu        sync.Mutex // guards what follows
	token     string     // "" if authentication is disabled or before the first login
	count     uint64     // of successful logins
	pending   chan struct{}
	err       error     // of the newest login
	notBefore time.Time // earliest time of the next login
	pause     time.Duration
}

var _ credentials.PerRPCCredentials = (*login)(nil)

func newLogin(cfg *Config) *login {
	l := &login{user: cfg.Username, password: cfg.Password, limit: cfg.ConnectTimeout}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

func (l *login) options() []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithPerRPCCredentials(l),
		grpc.WithChainUnaryInterceptor(l.unary),
		grpc.WithChainStreamInterceptor(l.stream),
	}
}

func (l *login) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	if info, _ := credentials.RequestInfoFromContext(ctx); info.Method == authenticate {
		return nil, nil // the server would reject an expired token
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.token == "" {
		return nil, nil
	}
	return map[string]string{rpctypes.TokenFieldNameGRPC: l.token}, nil
}

// RequireTransportSecurity returns false: the configuration already requires https for secrets.
func (l *login) RequireTransportSecurity() bool { return false }

// unary logs in before the first call, and once more if the server does not know the
// token any longer.
func (l *login) unary(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	if method == authenticate {
		return invoke(ctx, method, req, reply, cc, opts...)
	}
	count, err := l.ensure(ctx, cc)
	if err != nil {
		return err
	}
	if err := invoke(ctx, method, req, reply, cc, opts...); !needsLogin(err) {
		return err
	}
	if err := l.renew(ctx, cc, count); err != nil {
		return err
	}
	return invoke(ctx, method, req, reply, cc, opts...)
}

// stream logs in before the first stream. An expired token is detected only when the stream is
// read.
func (l *login) stream(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	if _, err := l.ensure(ctx, cc); err != nil {
		return nil, err
	}
	return open(ctx, desc, cc, method, opts...)
}

// needsLogin reports whether the token is missing or no longer valid.
func needsLogin(err error) bool {
	err = rpctypes.Error(err)
	return errors.Is(err, rpctypes.ErrInvalidAuthToken) || errors.Is(err, rpctypes.ErrAuthOldRevision) ||
		errors.Is(err, rpctypes.ErrUserEmpty)
}

// ensure logs in unless that was done before, and returns the number of successful logins.
func (l *login) ensure(ctx context.Context, cc grpc.ClientConnInterface) (count uint64, err error) {
	if count = l.logins(); count > 0 {
		return count, nil
	}
	err = l.renew(ctx, cc, 0)
	return l.logins(), err
}

func (l *login) logins() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.count
}

// renew logs in, unless another login has succeeded since count was read. Concurrent callers share
// one login. It continues after ctx ends, so that the next call can use it on a slow server.
func (l *login) renew(ctx context.Context, cc grpc.ClientConnInterface, count uint64) error {
	l.mu.Lock()
	if l.count != count {
		l.mu.Unlock()
		return nil
	}
	if l.pending == nil {
		if time.Now().Before(l.notBefore) {
			defer l.mu.Unlock()
			return l.err
		}
		l.pending = make(chan struct{})
		l.wg.Go(func() { l.run(cc) })
	}
	pending := l.pending
	l.mu.Unlock()
	select {
	case <-pending:
	case <-ctx.Done():
		return ctx.Err()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

func (l *login) run(cc grpc.ClientConnInterface) {
	token, err := l.ask(cc)
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.pending)
	l.pending = nil
	l.err = err
	switch {
	case err == nil:
		l.token, l.pause = token, 0
		l.count++
	case isRefusal(err):
		l.pause = min(max(2*l.pause, minLoginPause), maxLoginPause)
		l.notBefore = time.Now().Add(l.pause)
	}
}

func (l *login) ask(cc grpc.ClientConnInterface) (token string, err error) {
	password := ""
	if l.password != nil {
		if password, err = l.password(); err != nil {
			return "", fmt.Errorf("password: %w", err)
		}
	}
	ctx, cancel := context.WithTimeout(l.ctx, l.limit)
	defer cancel()
	r, err := etcdserverpb.NewAuthClient(cc).Authenticate(ctx,
		&etcdserverpb.AuthenticateRequest{Name: l.user, Password: password}, grpc.WaitForReady(true))
	switch err = rpctypes.Error(err); {
	case errors.Is(err, rpctypes.ErrAuthNotEnabled):
		return "", nil
	case err != nil:
		return "", err
	}
	return r.Token, nil
}

// isRefusal reports whether the server rejected the credentials.
func isRefusal(err error) bool {
	return errors.Is(err, rpctypes.ErrAuthFailed) || errors.Is(err, rpctypes.ErrPermissionDenied)
}

// close cancels a login in progress and waits for it.
func (l *login) close() {
	l.cancel()
	l.wg.Wait()
}
