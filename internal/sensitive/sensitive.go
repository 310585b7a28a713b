// Package sensitive is the one definition of which variables, parameters and headers hold a secret.
package sensitive

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// The parts of a name that suggest a secret. They are matched against each of its words, in upper case.
var (
	secretWords    = []string{"PW", "DSN", "AUTHORIZATION", "WEBHOOK"}
	secretEndings  = []string{"PASS", "PWD", "KEY", "KEYS", "TOKEN", "TOKENS"}
	secretAnywhere = []string{"SECRET", "PASSW", "PASSPHRASE", "PASSCODE", "CREDENTIAL"}
)

// The exceptions.
var (
	// ordinaryWords only happen to have one of secretEndings.
	ordinaryWords = []string{"ASKPASS", "BYPASS", "COMPASS", "HOTKEY", "MONKEY", "TURKEY", "VALKEY"}
	// ordinaryNames are well-known variables that hold a path.
	ordinaryNames = []string{"PWD", "OLDPWD", "GOOGLE_APPLICATION_CREDENTIALS"}
	// referenceEndings end the names of variables that say where a secret is.
	referenceEndings = []string{"FILE", "FILENAME", "PATH", "_DIR", "_DIRECTORY", "_COMMAND", "_CMD", "_NAME", "KEY_ID"}
)

// Name reports whether a name suggests that its whole value is a secret.
func Name(name string) bool {
	words := wordsOf(name)
	whole := strings.Join(words, "_")
	if slices.Contains(ordinaryNames, name) || matchesAny(strings.HasSuffix, whole, referenceEndings) {
		return false
	}
	return strings.HasSuffix(whole, "_AUTH") || slices.ContainsFunc(words, isSecretWord)
}

// Header is Name for an HTTP header. HTTP has further words for credentials.
func Header(name string) bool {
	return Name(name) || matchesAny(strings.Contains, strings.ToUpper(name), []string{"AUTH", "COOKIE", "SIGNATURE"})
}

// Parts returns the secrets in a named value: all of it if the name suggests so, and the passwords within it.
func Parts(name, value string) []string {
	if Name(name) {
		return append(Passwords(value), value)
	}
	return Passwords(value)
}

var (
	// urlPassword matches what follows :// up to the last @, because passwords are often not escaped.
	urlPassword = lazyregexp.New(`^[^\s:/\[]*:(\S+)@`)
	// portAndPath matches what urlPassword finds in a URL such as http://host:80/@name.
	portAndPath = lazyregexp.New(`^\d+[/?]`)
	// passwordOption matches the password in a query, the connection string of a database, or a list of options.
	passwordOption = lazyregexp.New(`(?i)(?:password|\bpwd)=(?:'([^']+)'|"([^"]+)"|([^\s&;]+))`)
)

// Passwords returns the passwords of the URLs and connection strings in a text, as written and decoded.
func Passwords(text string) (passwords []string) {
	add := func(password string) {
		passwords = append(passwords, password)
		if decoded, err := url.PathUnescape(password); err == nil && decoded != password {
			passwords = append(passwords, decoded)
		}
	}
	for _, address := range strings.Split(text, "://")[1:] {
		if m := urlPassword().FindStringSubmatch(address); m != nil && !portAndPath().MatchString(m[1]) {
			add(m[1])
		}
	}
	if strings.Contains(text, "=") {
		for _, m := range passwordOption().FindAllStringSubmatch(text, -1) {
			add(cmp.Or(m[1:]...))
		}
	}
	return passwords
}

func isSecretWord(word string) bool {
	if slices.Contains(ordinaryWords, word) {
		return false
	}
	return slices.Contains(secretWords, word) ||
		matchesAny(strings.HasSuffix, word, secretEndings) ||
		matchesAny(strings.Contains, word, secretAnywhere)
}

func matchesAny(matches func(text, part string) bool, text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return matches(text, part) })
}

// wordsOf splits a name such as DB_PASS2 or dbPass into its words, in upper case.
func wordsOf(name string) []string {
	var spaced strings.Builder
	var previous rune
	for _, r := range name {
		if unicode.IsUpper(r) && unicode.IsLower(previous) {
			spaced.WriteByte(' ')
		}
		spaced.WriteRune(unicode.ToUpper(r))
		previous = r
	}
	return strings.FieldsFunc(spaced.String(), func(r rune) bool { return !unicode.IsLetter(r) })
}
