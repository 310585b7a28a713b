package sensitive

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// urlPasswords match the password in the text after ://. Passwords are often not escaped, and a query can contain
// an @ too, so each of these readings may be the right one.
var urlPasswords = []func() *regexp.Regexp{
	lazyregexp.New(`^[^\s:/\[]*:(\S+)@`),       // up to the last @
	lazyregexp.New(`^[^\s:/\[]*:([^\s?]+)@`),   // up to the last @ before a query
	lazyregexp.New(`^[^\s:/\[]*:([^\s/?#]+)@`), // as in RFC 3986
}

var (
	// possiblePort matches a supposed password that can also be a port with a path or a query.
	possiblePort = lazyregexp.New(`^\d+[/?]`)
	// evidentPort matches the supposed password in http://host:80/@name and in smtp://host:25?from=name@domain.
	evidentPort = lazyregexp.New(`^\d+(?:/[^@]*)?(?:/$|\?\w+=)`)
	// passwordOption matches the password in a query, the connection string of a database, or a list of options.
	passwordOption = lazyregexp.New(`(?i)(?:password|\bpwd)=(?:'([^']+)'|"([^"]+)"|([^\s&;]+))`)
)

// Passwords returns the passwords of the URLs and connection strings in a text, as written and decoded.
func Passwords(text string) []string { return findPasswords(text, evidentPort()) }

// URLPasswords is Passwords for URLs alone.
func URLPasswords(text string) []string { return withDecoded(passwordsOfURLs(text, evidentPort())) }

// findPasswords implements Passwords.
func findPasswords(text string, port *regexp.Regexp) []string {
	written := passwordsOfURLs(text, port)
	if strings.Contains(text, "=") {
		for _, m := range passwordOption().FindAllStringSubmatch(text, -1) {
			written = append(written, cmp.Or(m[1:]...))
		}
	}
	return withDecoded(written)
}

// passwordsOfURLs returns the passwords as they are written. A part of a URL that matches port is no password.
func passwordsOfURLs(text string, port *regexp.Regexp) (written []string) {
	for _, address := range strings.Split(text, "://")[1:] {
		for _, reading := range urlPasswords {
			if m := reading().FindStringSubmatch(address); m != nil && !port.MatchString(m[1]) {
				written = append(written, m[1])
			}
		}
	}
	return written
}

// withDecoded removes repetitions, and adds the decoded form of each password that is percent-encoded.
func withDecoded(written []string) (passwords []string) {
	for _, password := range slices.Compact(written) {
		passwords = append(passwords, password)
		if decoded, err := url.PathUnescape(password); err == nil && decoded != password {
			passwords = append(passwords, decoded)
		}
	}
	return passwords
}

// Login matches the user and password of a URL. It matches up to the last @, because passwords are often
// not escaped. A slash normally ends the search, but not after a colon that begins a password. Digits between a
// colon and a slash count as a port only if the @ directly follows a slash or is part of a query.
var Login = lazyregexp.New(`://(?:[^/:\[\s"']+:\d*[^\d/\s"'][^\s"']*|[^/:\[\s"']+:\d+/[^\s"'?]*[^/\s"'?]|[^/\s"']+)@`)

// WithoutLogin masks the user and password of each URL in a text. A user without a password is often a token.
func WithoutLogin(text string) string {
	if !strings.Contains(text, "://") {
		return text // without a copy
	}
	return Login().ReplaceAllString(text, "://***@")
}
