package run

import (
	"bytes"
	"runtime"
	"slices"
	"sync"
	"weak"
)

const (
	// longLine is the length in bytes above which a line is spooled. Such a line is forwarded whole, but
	// only its ends are kept, unless it fits into Spec.SaveBytes.
	longLine = 1 << 20

	// Bytes kept of each end of a long line. Those for the log fit into the history.
	retainedEnd = 128 << 10
	loggedEnd   = 4 << 10
)

// forwarding is the one buffer for long lines. A line goes out in a single Write, so that other output
// cannot interrupt it. The pointer is weak to free the buffer when no long lines come.
var forwarding struct {
	sync.Mutex
	buffer weak.Pointer[[]byte]
}

// takeLong handles the start of a chunk if it belongs to a long line, and returns the rest. Other lines of
// the chunk cannot be long, because a chunk is shorter than longLine.
func (s *stream) takeLong(chunk []byte) []byte {
	part, rest, terminated := bytes.Cut(chunk, newline)
	length := len(s.pending) + len(part)
	if s.spool != nil {
		length += s.spool.taken()
	}
	if s.skipping || length <= longLine || s.max > 0 && s.max <= longLine {
		return chunk
	}
	if s.spool == nil {
		s.spool = newSpool(s.tempDir)
		s.spool.add(s.pending, false)
		s.pending = nil
	}
	if s.max > 0 && length > s.max {
		fitting := max(0, s.max-s.spool.taken())
		s.spool.add(part[:fitting], false)
		skipped := slices.Concat(s.spool.partial, chunk[fitting:]) // begins with a character that the limit has cut
		s.spool.partial = nil
		s.endLong(atLimit)
		s.log.mu.Lock()
		defer s.log.mu.Unlock()
		s.skipRest()
		return skipped
	}
	s.spool.add(part, false)
	if terminated {
		s.endLong(atNewline)
	}
	return rest
}

// endLong records and forwards the spooled line.
func (s *stream) endLong(end lineEnd) {
	defer s.closeSpool()
	s.spool.add(nil, true)
	retained, logged := s.retainedOfLong(), s.spool.ends(loggedEnd)
	s.log.mu.Lock()
	if s.retains() {
		s.retained.addLong(retained, max(0, s.spool.size()-len(retained)), end != atEOF)
		s.recordLong()
		s.log.push(Line{Stream: s.name, Text: logged, At: s.readAt, Shortened: true})
		s.log.signal()
	}
	forward := s.forwards()
	s.log.mu.Unlock()
	if forward {
		s.forwardLong(end)
	}
}

// forwardLong re-emits the spooled line.
func (s *stream) forwardLong(end lineEnd) {
	forwarding.Lock()
	defer forwarding.Unlock()
	size := len(s.prefix) + s.spool.size() + 1
	buffer := forwarding.buffer.Value()
	if buffer == nil || len(*buffer) < size {
		buffer = new(make([]byte, size+longLine)) // with room for a slightly longer line
		forwarding.buffer = weak.Make(buffer)
	}
	line := (*buffer)[:size]
	line[size-1] = '\n'
	if err := s.spool.read(line[copy(line, s.prefix):size-1], 0); err != nil {
		s.stopForwarding(err)
		return
	}
	if !s.verbatim {
		line = validText(line)
	}
	if !s.emitsNewline(end) {
		line = line[:len(line)-1]
	}
	if !s.forward(line) {
		forwarding.buffer = weak.Pointer[[]byte]{}
	}
	runtime.KeepAlive(buffer)
}

// retainedOfLong returns the text to retain of the spooled line.
func (s *stream) retainedOfLong() []byte {
	s.log.mu.Lock()
	keepsWhole := s.retained.keepsWhole(s.spool.size())
	s.log.mu.Unlock()
	if keepsWhole {
		line := make([]byte, s.spool.size())
		if s.spool.read(line, 0) == nil {
			return validText(line)
		}
	}
	return []byte(s.spool.ends(retainedEnd))
}

// recordLong passes the spooled line to the Recorder, in pieces of whole characters; log.mu is held.
func (s *stream) recordLong() {
	if s.record == nil {
		return
	}
	buffer := make([]byte, RecordedPiece+1) // the last byte shows whether more follows
	for at, partial := 0, true; partial; {
		piece := buffer[:min(len(buffer), s.spool.size()-at)]
		if s.spool.read(piece, at) != nil {
			piece = []byte("[... the rest of the line cannot be read ...]")
		}
		partial = len(piece) == len(buffer)
		if partial {
			piece = wholeRunes(piece[:RecordedPiece])
		}
		s.record.Record(s.log.next, Batch{Stream: s.name, Text: validText(piece), At: s.readAt}, partial)
		at += len(piece)
	}
}

func (s *stream) closeSpool() {
	if s.spool == nil {
		return
	}
	if s.spool.err != nil && !s.spoolFailed {
		s.spoolFailed = true
		s.logger.warn("held a long line in memory: cannot write a temporary file", "stream", s.name, "error", s.spool.err)
	}
	s.spool.close()
	s.spool = nil
}
