package config

import (
	"regexp"
	"sync"
)

// lazyRegexp compiles expr on first use. Most patterns of this package are needed only for crontabs
// or error messages, and compiling all of them would allocate 0.7 MB in every process.
func lazyRegexp(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
