package sensitive

import (
	"regexp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// secretExtensions end the names of files of variables, and of private keys that may be binary.
var secretExtensions = []string{".env", ".key", ".p12", ".pfx"}

// privateKeys match a private key anywhere in a text, for example in a JSON string. They require some of the key's
// data, because a program may mention only the header. Each begins with a fixed text, which keeps the search fast.
var privateKeys = []func() *regexp.Regexp{
	lazyregexp.New(`-----BEGIN [A-Z0-9 ]*PRIVATE KEY(?s:.*?)[A-Za-z0-9+/]{40}`), // PEM, OpenSSH and OpenPGP
	lazyregexp.New(`PuTTY-User-Key-File-\d: (?s:.*?)[A-Za-z0-9+/]{40}`),
	lazyregexp.New(`AGE-SECRET-KEY-[A-Z0-9-]{40}`),
}

// File reports whether a file is a private key or a file of variables, judging by its name and its content.
func File(name string, content []byte) bool {
	if matchesAny(strings.HasSuffix, strings.ToLower(name), secretExtensions) {
		return true
	}
	return slices.ContainsFunc(privateKeys, func(key func() *regexp.Regexp) bool { return key().Match(content) })
}
