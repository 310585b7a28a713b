package run

import (
	"io"
	"os"
)

// launch holds the files for starting a child.
type launch struct {
	spec    *Spec
	program string      // set by preflight
	files   [3]*os.File // standard input, output and error
	own     []*os.File  // closed once the child has them

	gate, openGate *os.File // ends of the pipe of gateScript; nil without limits
}

// null is the null device of all children. It is opened early, to get a low number: a fork needs free
// numbers above those of the child's files.
var null, errNull = os.OpenFile(os.DevNull, os.O_RDWR, 0)

// prepare makes the standard files of the child and the captured streams.
func (p *Process) prepare(l *launch) error {
	if errNull != nil {
		return errNull
	}
	l.files = [...]*os.File{null, null, null}
	if l.spec.Input != "" {
		if err := l.feed(l.spec.Input); err != nil {
			return err
		}
	}
	for tag := range streamNames {
		if streamNames[tag] == StderrName && l.spec.MergeStderr {
			l.files[2] = l.files[1]
			continue
		}
		if l.spec.captures(uint8(tag)) || l.spec.MaskUncaptured {
			s := newStream(l.spec, uint8(tag), p)
			if err := l.capture(1+tag, s); err != nil {
				return err
			}
			p.streams[tag] = s
			continue
		}
		l.files[1+tag] = p.inherit(l, uint8(tag))
	}
	return p.prepareLimits(l)
}

// output returns where a stream is re-emitted to.
func (s *Spec) output(tag uint8) io.Writer {
	if streamNames[tag] == StderrName {
		return s.Stderr
	}
	return s.Stdout
}

func (s *Spec) captures(tag uint8) bool { return [...]bool{s.CaptureStdout, s.CaptureStderr}[tag] }

// onlyMasks reports whether a stream is read only because of MaskUncaptured.
func (s *Spec) onlyMasks(tag uint8) bool { return s.MaskUncaptured && !s.captures(tag) }

// prefix returns the format of the prefix with which a stream is re-emitted.
func (s *Spec) prefix(tag uint8) string {
	if s.PlainStdout && streamNames[tag] == StdoutName || s.onlyMasks(tag) {
		return ""
	}
	return s.StreamPrefix
}

// capture makes file i the write end of a pipe that s reads.
func (l *launch) capture(i int, s *stream) error {
	r, w, err := newPipe()
	if err != nil {
		return err
	}
	s.file, s.inode = r, inodeOf(int(r.Fd()))
	allowReopening(w)
	l.files[i] = w
	l.own = append(l.own, w)
	return nil
}

// feed makes standard input a pipe with text. A process may read it late or never, so the
// goroutine ends when everything was read, or with the last process that could read it.
func (l *launch) feed(text string) error {
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	allowReopening(r)
	l.files[0] = r
	l.own = append(l.own, r)
	go func() {
		_, _ = io.WriteString(w, text) // a process need not read its input
		w.Close()
	}()
	return nil
}

// allowReopening lets a job open a pipe as /dev/stdout or the like, whichever account it has or switches to. Linux
// checks the mode for that. Other accounts gain nothing, because the only path to a pipe is in the /proc directory of
// a process that has it open.
func allowReopening(pipe *os.File) {
	_ = pipe.Chmod(0o666) // Other systems refuse this, and do not need it.
}

func (l *launch) close() {
	for _, f := range l.own {
		f.Close()
	}
}
