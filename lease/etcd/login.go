package etcd

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"
)

// minLoginPause and maxLoginPause bound the backoff after a rejected login. Checking a password
// is expensive for the server.
const minLoginPause, maxLoginPause = time.Second, time.Minute

// login maintains the authentication token of a connection. A token expires when it is unused or
// the server restarts. The login request carries no token: etcd 3.4 would reject an expired one.
type login struct {
	cfg  *Config
	auth pb.AuthClient

	mu        sync.Mutex    // guards the fields below
	token     string        // "" if authentication is disabled or before the first login
	count     uint64        // of successful logins
	pending   chan struct{} // closed when the current login ends; nil if there is none
	err       error         // of the newest login
	notBefore time.Time     // earliest time of the next login
	pause     time.Duration
}

// with calls do with the token in its context. It logs in before the first call. If the server
// rejects the token, it logs in again and repeats the call once.
func (l *login) with(ctx context.Context, do func(context.Context) error) (err error) {
	if l.cfg.Username == "" {
		return do(ctx)
	}
	var count uint64
	for range 2 {
		if err := l.renew(ctx, count); err != nil {
			return err
		}
		authorized := ctx
		l.mu.Lock()
		if count = l.count; l.token != "" {
			authorized = metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, l.token)
		}
		l.mu.Unlock()
		if err = do(authorized); !needsLogin(err) {
			break
		}
	}
	return err
}

// needsLogin reports whether the token is missing or no longer valid.
func needsLogin(err error) bool {
	err = rpctypes.Error(err)
	return errors.Is(err, rpctypes.ErrInvalidAuthToken) || errors.Is(err, rpctypes.ErrAuthOldRevision) ||
		errors.Is(err, rpctypes.ErrUserEmpty)
}

// renew logs in, unless another login has succeeded since count was read. Concurrent callers share
// one login. It continues after ctx ends, so that the next call can use it on a slow server.
func (l *login) renew(ctx context.Context, count uint64) error {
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
		go l.run() // see wait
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

func (l *login) run() {
	token, err := l.authenticate()
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.pending)
	l.pending = nil
	l.err = err
	switch {
	case err == nil:
		l.token, l.pause = token, 0
		l.count++
	case errors.Is(err, rpctypes.ErrAuthFailed), errors.Is(err, rpctypes.ErrPermissionDenied):
		l.pause = min(max(2*l.pause, minLoginPause), maxLoginPause)
		l.notBefore = time.Now().Add(l.pause)
	}
}

func (l *login) authenticate() (token string, err error) {
	password := ""
	if l.cfg.Password != nil {
		if password, err = l.cfg.Password(); err != nil {
			return "", fmt.Errorf("password: %w", err)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), l.cfg.ConnectTimeout)
	defer cancel()
	r, err := l.auth.Authenticate(ctx, &pb.AuthenticateRequest{Name: l.cfg.Username, Password: password})
	if err = rpctypes.Error(err); errors.Is(err, rpctypes.ErrAuthNotEnabled) {
		return "", nil
	}
	return r.GetToken(), err
}

// wait returns when the current login has ended. Closing the connection ends it.
func (l *login) wait() {
	l.mu.Lock()
	pending := l.pending
	l.mu.Unlock()
	if pending != nil {
		<-pending
	}
}
