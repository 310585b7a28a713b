//go:build !unix

package readfile

import "errors"

func versionOf(string) (Version, error) { return Version{}, errors.ErrUnsupported }
