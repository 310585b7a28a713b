// Package lazyregexp compiles regular expressions on first use. Most of them are needed only for
// rare input or for error messages, and compiling all would take 0.8 MB in every process.
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a function that returns the compiled expression. That function panics if expr is invalid.
func New(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
