package main

import (
	"context"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"
)

// starts notes when jobs start: each writes one byte into a named pipe, with no process
// but its shell.
type starts struct {
	pipe *os.File
	mu   sync.Mutex
	at   []time.Time
	more chan struct{}
}

func listen(path string) (*starts, error) {
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		return nil, fmt.Errorf("named pipe: %w", err)
	}
	// Open for writing too, so that it does not end with the first job.
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	s := &starts{pipe: f, more: make(chan struct{}, 1)}
	go s.read() // ends when the pipe is closed
	return s, nil
}

func (s *starts) read() {
	buffer := make([]byte, 4096)
	for {
		n, err := s.pipe.Read(buffer)
		now := time.Now()
		if err != nil {
			return
		}
		s.mu.Lock()
		for range n {
			s.at = append(s.at, now)
		}
		s.mu.Unlock()
		select {
		case s.more <- struct{}{}:
		default:
		}
	}
}

// command returns the shell command of each job.
func (s *starts) command() string { return "echo >" + s.pipe.Name() }

// take waits for n starts and returns their times in order.
func (s *starts) take(ctx context.Context, n int) ([]time.Time, error) {
	for {
		s.mu.Lock()
		at := s.at
		if len(at) >= n {
			s.at = nil
		}
		s.mu.Unlock()
		if len(at) > n {
			return nil, fmt.Errorf("%d jobs have started instead of %d", len(at), n)
		}
		if len(at) == n {
			return at, nil
		}
		select {
		case <-s.more:
		case <-ctx.Done():
			return nil, fmt.Errorf("%d of %d jobs have started: %w", len(at), n, ctx.Err())
		}
	}
}

func (s *starts) close() { _ = s.pipe.Close() }
