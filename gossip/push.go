package gossip

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// push makes every reachable peer fetch this node's state, and returns when all have, or ctx ends. The
// error names those that have not. All calls that arrive during one push share the next.
func (m *Manager) push(ctx context.Context) error {
	result := m.nextPush.DoChan("", func() (any, error) {
		if !m.enter() {
			return nil, nil
		}
		m.requests.Add(1)
		defer m.requests.Done()
		m.leave() // Stop does not wait for peers: it ends the push by closing their sessions
		m.pushing.Lock()
		defer m.pushing.Unlock()
		m.nextPush.Forget("")
		return nil, m.pushNow()
	})
	select {
	case r := <-result:
		return r.Err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pushNow makes every reachable peer fetch the current state.
func (m *Manager) pushNow() error {
	ctx, cancel := context.WithTimeout(context.Background(), syncTimeout)
	defer cancel()
	q := &request{Type: typeSync, Version: m.table.reportNow().Version}
	voters := m.registry.voters()
	errs := make([]error, len(voters))
	var wg sync.WaitGroup
	for i, s := range voters {
		wg.Go(func() {
			if _, err := ask(ctx, s, q); err != nil {
				errs[i] = fmt.Errorf("cannot notify %s: %s", s.host, sanitize(err.Error()))
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}
