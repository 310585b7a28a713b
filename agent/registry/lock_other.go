//go:build !unix

package registry

import (
	"errors"
	"os"
)

// These systems have no registry; see Own.

func createLocked(string) (*os.File, error) { return nil, errors.ErrUnsupported }

func lockShared(string) (*os.File, error) { return nil, errors.ErrUnsupported }

func isLocked(string) bool { return false }
