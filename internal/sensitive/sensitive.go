// Package sensitive is the one definition of which variables, parameters and headers hold a secret.
//
// Name, Header and Parts decide what is masked, and include doubtful cases. ClearHeader and ClearParts leave those
// out. They decide about warnings, because a false warning fails `validate -strict`.
package sensitive

import (
	"slices"
	"strings"
	"unicode"
)

// The parts of a name that suggest a secret. They are matched against each of its words, in upper case.
var (
	secretWords      = []string{"PW", "DSN", "AUTHORIZATION", "WEBHOOK"}
	secretEndings    = []string{"PASS", "PWD", "KEY", "KEYS", "TOKEN", "TOKENS"}
	secretAnywhere   = []string{"SECRET", "PASSW", "PASSPHRASE", "PASSCODE", "CREDENTIAL"}
	doubtfulAnywhere = []string{"PASS", "KEY", "TOKEN"}
)

// The exceptions.
var (
	// ordinaryWords only happen to contain one of those parts.
	ordinaryWords = []string{
		"ASKPASS", "BYPASS", "COMPASS", "PASSENGER", "PASSIVE", "PASSTHROUGH", "TOKENIZER", "TOKENIZERS",
		"HOTKEY", "KEYBOARD", "KEYCLOAK", "KEYDB", "KEYMAP", "KEYSERVER", "KEYSPACE", "KEYSTONE", "KEYWORD", "KEYWORDS",
		"MONKEY", "TURKEY", "VALKEY",
	}
	// ordinaryNames are well-known variables that hold a path.
	ordinaryNames = []string{"PWD", "OLDPWD", "GOOGLE_APPLICATION_CREDENTIALS"}
	// harmlessEndings end the names of variables that say where a secret is, or that hold a setting.
	harmlessEndings = []string{
		"FILE", "FILENAME", "PATH", "_DIR", "_DIRECTORY", "_COMMAND", "_CMD", "_NAME", "KEY_ID",
		"_PREFIX", "_TYPE", "_ALGORITHM", "_ENABLED", "_LENGTH", "_SIZE", "_COUNT", "_LIMIT",
		"_TTL", "_TIMEOUT", "_EXPIRY", "_LIFETIME", "_SECONDS", "_MINUTES", "_HOURS", "_DAYS",
	}
)

// Name reports whether a name suggests that its whole value may be a secret.
func Name(name string) bool {
	return clearName(name) || slices.ContainsFunc(relevantWords(name), isDoubtfulWord)
}

func clearName(name string) bool {
	endsInAuth := strings.HasSuffix(strings.Join(wordsOf(name), "_"), "_AUTH")
	return endsInAuth || slices.ContainsFunc(relevantWords(name), isSecretWord)
}

// Header is Name for an HTTP header. HTTP has further words for credentials.
func Header(name string) bool { return Name(name) || ClearHeader(name) }

// ClearHeader is Header without the doubtful cases.
func ClearHeader(name string) bool {
	return clearName(name) || matchesAny(strings.Contains, strings.ToUpper(name), []string{"AUTH", "COOKIE", "SIGNATURE"})
}

// Parts returns the secrets in a named value: all of it if the name suggests so, and the passwords within it.
func Parts(name, value string) []string {
	if Name(name) {
		return append(Passwords(value), value)
	}
	return Passwords(value)
}

// ClearParts is Parts without the doubtful cases.
func ClearParts(name, value string) []string {
	passwords := findPasswords(value, possiblePort())
	if clearName(name) {
		return append(passwords, value)
	}
	return passwords
}

// relevantWords returns the words of a name to which no exception applies.
func relevantWords(name string) []string {
	words := wordsOf(name)
	if slices.Contains(ordinaryNames, name) || matchesAny(strings.HasSuffix, strings.Join(words, "_"), harmlessEndings) {
		return nil
	}
	return slices.DeleteFunc(words, func(word string) bool { return slices.Contains(ordinaryWords, word) })
}

func isSecretWord(word string) bool {
	return slices.Contains(secretWords, word) ||
		matchesAny(strings.HasSuffix, word, secretEndings) ||
		matchesAny(strings.Contains, word, secretAnywhere)
}

func isDoubtfulWord(word string) bool { return matchesAny(strings.Contains, word, doubtfulAnywhere) }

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
