//go:build !linux

package stdio

import (
	"errors"
	"os"
)

// Reopen is not supported: on these systems, opening /dev/fd/N only duplicates the descriptor.
func Reopen(*os.File) (*os.File, error) { return nil, errors.ErrUnsupported }
