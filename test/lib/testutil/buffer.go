package testutil

import (
	"bytes"
	"strings"
	"sync"
)

// Buffer is a byte buffer that is safe for concurrent use, for logs and the output of processes.
type Buffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *Buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// Count returns how often a text occurs.
func (b *Buffer) Count(text string) int { return strings.Count(b.String(), text) }
