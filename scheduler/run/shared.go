package run

import (
	"errors"
	"io"
	"sync"

	"github.com/yacron2/yacron2/scheduler/run/stall"
	"github.com/yacron2/yacron2/scheduler/run/stdio"
)

// Shared is a value for Spec.Stdout or Spec.Stderr whose reader may stop reading. Captured lines are not forwarded
// meanwhile, so that the jobs continue.
type Shared struct {
	io.Writer
	stall.Gate

	warnings sync.Map // the texts that warnOnce has logged
}

// unshared returns the writer within a Shared, or else w.
func unshared(w io.Writer) io.Writer {
	if shared, ok := w.(*Shared); ok {
		return shared.Writer
	}
	return w
}

// forward writes lines to the output of the stream. It returns false if their buffer may still be in use.
func (s *stream) forward(lines []byte) (free bool) {
	s.writing.Store(true)
	defer s.writing.Store(false)
	out := s.out
	write := func() error { return stdio.Write(unshared(out), lines) }
	shared, ok := out.(*Shared)
	if !ok {
		s.stopForwarding(write())
		return true
	}
	err := shared.Do(write)
	if !errors.Is(err, stall.ErrStalled) {
		s.stopForwarding(err)
		return true
	}
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	s.unforwarded = true
	return false
}
