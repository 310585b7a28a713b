//go:build !linux

package history

import "os"

type dataFile struct{ *os.File }

func allocate(file *os.File, size int64) error { return appendZeros(file.Name(), size) }

func disableCopyOnWrite(*os.File) {}
