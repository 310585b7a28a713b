package run

import (
	"io"
	"os"
)

// launch holds the files for starting a child.
type launch struct {
	spec  *Spec
	files [3]*os.File // standard input, output and error
	own   []*os.File  // closed once the child has them

	gate, openGate *os.File // ends of the pipe of gateScript; nil without limits
}

// null is the null device of all children. It is opened early, to get a low number: a fork needs free
// numbers above those of the child's files.
var null, errNull = os.OpenFile(os.DevNull, os.O_RDWR, 0)

// capture makes file i the write end of a pipe that s reads.
func (l *launch) capture(i int, s *stream) error {
	r, w, err := newPipe()
	if err != nil {
		return err
	}
	s.file, s.inode = r, inodeOf(int(r.Fd()))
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
	l.files[0] = r
	l.own = append(l.own, r)
	go func() {
		_, _ = io.WriteString(w, text) // a process need not read its input
		w.Close()
	}()
	return nil
}

func (l *launch) close() {
	for _, f := range l.own {
		f.Close()
	}
}
