//go:build !linux

package stdio

import "os"

// IsBroken is always false on these systems.
func IsBroken(*os.File) bool { return false }

// HasReader is always false on these systems.
func HasReader(*os.File) bool { return false }
