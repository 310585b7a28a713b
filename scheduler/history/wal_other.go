//go:build !linux

package history

import "os"

type dataFile struct{ *os.File }
