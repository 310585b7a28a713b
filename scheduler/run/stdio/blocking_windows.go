package stdio

import (
	"errors"
	"os"
)

// SetBlocking is not supported, because Windows does not have O_NONBLOCK.
func SetBlocking(*os.File) error { return errors.ErrUnsupported }
