//go:build !linux

package logging

import (
	"errors"
	"io"
	"os"
)

func isJournal(io.Writer) bool { return false }

func connectToJournal(_, _ string) (*os.File, error) { return nil, errors.ErrUnsupported }

func isBlocking(*os.File) bool { return true }
