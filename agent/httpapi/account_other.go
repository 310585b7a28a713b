//go:build !linux && !darwin && !freebsd

package httpapi

import "errors"

func socketAccount(int) (uint32, error) { return 0, errors.ErrUnsupported }
