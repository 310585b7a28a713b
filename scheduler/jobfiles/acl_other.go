//go:build unix && !linux

package jobfiles

import "errors"

func allowByACL(string, int) error { return errors.ErrUnsupported }
