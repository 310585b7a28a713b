//go:build !unix

package safefile

import (
	"errors"
	"os"
)

// openWithoutLinks is needed only by root, which these systems do not have.
func openWithoutLinks(string, ...link) (*os.File, error) { return nil, errors.ErrUnsupported }
