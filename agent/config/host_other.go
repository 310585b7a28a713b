//go:build !unix

package config

import (
	"io/fs"
	"os"
)

// openCrontab and linkCount are not reached: these platforms refuse the section crontabs.

func openCrontab(path string, _ bool) (*os.File, error) { return os.Open(path) }

// FileOwner returns false: this platform has no user IDs.
func FileOwner(fs.FileInfo) (uint32, bool) { return 0, false }

func linkCount(fs.FileInfo) uint64 { return 1 }

// othersCanChange checks nothing on this platform.
func othersCanChange(string, fs.FileInfo, bool) (message, hint string) { return "", "" }
