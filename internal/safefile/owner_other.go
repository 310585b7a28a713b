//go:build !unix

package safefile

import "io/fs"

const noFollow = 0

func ownedBy(fs.FileInfo, int) bool { return false }

func modeAllowsWrites(string) bool { return false }
