package etcd

import (
	"errors"
	"sync"
	"testing"
)

// A connection can be replaced while calls on it start new logins. This needs the race detector.
func TestLoginDuringClose(t *testing.T) {
	cfg := &Config{Username: "yacron", Password: func() (string, error) { return "", errors.New("unreadable") }}
	for range 2000 {
		l := newLogin(cfg)
		l.current(nil, nil)
		var calls sync.WaitGroup
		calls.Go(func() {
			for range 3 {
				if err := l.do(t.Context(), nil, nil); err == nil {
					t.Error("a call succeeded without a password")
				}
			}
		})
		l.close()
		calls.Wait()
	}
}
