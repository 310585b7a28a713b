package jobfiles

import (
	"errors"
	"os"
)

// On Windows, all jobs run under the agent's account, whose temporary directory is private.

func checkParent(string) error { return nil }

func openLocked(path string) (*os.File, error) { return os.Open(path) }

func lockAbandoned(string) *area { return nil }

func admit(string, int) error { return errors.ErrUnsupported }
