// Package stdio keeps an output usable while several processes write to it.
//
// The flag O_NONBLOCK belongs to an open file description, which a child shares with its parent. Node.js and ssh set
// the flag on their standard output. The writes of all other processes then fail whenever the reader falls behind.
package stdio

import (
	"errors"
	"io"
	"os"
	"syscall"
)

// Write writes all of b to w. If another process has made w non-blocking, Write undoes that and continues.
func Write(w io.Writer, b []byte) error {
	for {
		n, err := w.Write(b)
		file, isFile := w.(*os.File)
		if !isFile || !errors.Is(err, syscall.EAGAIN) {
			return err
		}
		if err := SetBlocking(file); err != nil {
			return err
		}
		b = b[n:]
	}
}
