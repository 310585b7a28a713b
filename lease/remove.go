package lease

import (
	"bytes"
	"context"
	"errors"

	"github.com/yacron2/yacron2/store"
)

// The errors with which Remove rejects a request.
var (
	ErrUnknownNode = errors.New("the store has no node of that name")
	ErrNodeAnswers = errors.New("that node is still sending heartbeats: stop it, and wait until its heartbeat has expired")
)

// Remove declares a silent node gone, so that its runs count as lost and free their slots and chains. The node's next
// heartbeat undoes the removal. The error is ErrUnknownNode, ErrNodeAnswers or an error from the store.
func (m *Manager) Remove(ctx context.Context, node string) error {
	m.mu.Lock()
	m.refreshView()
	b, known := m.presence.beats[node]
	heard := m.presence.heard[b.Holder] != ""
	m.mu.Unlock()
	switch {
	case !known:
		return ErrUnknownNode
	case heard:
		return ErrNodeAnswers
	}
	b.Phase = stopped
	b.Removed = true
	value := JSON(b.beat)
	if err := m.Update(ctx, []string{b.key}, func(_ string, read store.Read) ([]byte, error) {
		if !bytes.Equal(read.Value, b.value) && !bytes.Equal(read.Value, value) {
			return nil, ErrNodeAnswers
		}
		return value, nil
	})[0]; err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.presence.recordBeat(b.key, m.store.Peek(b.key), m.clock())
	m.publish()
	return nil
}
