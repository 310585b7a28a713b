//go:build unix && !linux

package run

import "os"

// openRegular opens a file for reading if it is a regular one. Opening a named pipe would block.
func openRegular(path string) (*os.File, error) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, os.ErrInvalid
	}
	return os.Open(path)
}
