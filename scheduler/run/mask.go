package run

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"
)

const (
	// minSecret is the length of the shortest text that is masked without being a declared secret, in characters.
	// Shorter ones would hide ordinary words.
	minSecret = 8

	// MaskText replaces a secret.
	MaskText = "***"

	// maxColoured is how many bytes are held back at most for a secret with colour codes in it.
	maxColoured = 4096
)

// masker replaces secrets in a stream, wherever its chunks end.
type masker struct {
	secrets [][]byte
	held    []byte // the end of the last chunk, if it may begin a secret
	covered int    // how many bytes of held belong to a secret that was masked already
}

// newMasker masks secrets of any length. It also masks each line of a secret that is long enough, because programs
// indent lines and change their ends.
func newMasker(secrets []string) *masker {
	var all []string
	for _, secret := range secrets {
		for _, part := range append(LongEnoughToMask(strings.Split(secret, "\n")), secret) {
			if part = strings.TrimSpace(part); part != "" {
				all = append(all, part)
			}
		}
	}
	slices.Sort(all)
	m := new(masker)
	for _, secret := range slices.Compact(all) {
		m.secrets = append(m.secrets, []byte(secret))
	}
	return m
}

// TooShortToMask reports whether a text is left visible if it is only a part of a secret, or only looks like one.
func TooShortToMask(secret string) bool {
	return utf8.RuneCountInString(strings.TrimSpace(secret)) < minSecret
}

// LongEnoughToMask removes the texts that are TooShortToMask, in place.
func LongEnoughToMask(texts []string) []string { return slices.DeleteFunc(texts, TooShortToMask) }

// WithinURL returns the secret for the password of a URL. A password that is TooShortToMask gets the delimiters that it
// has in its URL, so that it is masked only there.
func WithinURL(password string) string {
	if TooShortToMask(password) {
		return ":" + password + "@"
	}
	return password
}

// maskFor returns the replacement of a secret, which keeps the delimiters that WithinURL adds.
func maskFor(secret []byte) string {
	if secret[0] == ':' && secret[len(secret)-1] == '@' {
		return ":" + MaskText + "@"
	}
	return MaskText
}

// Mask replaces the secrets in a text, as in the output of a run.
func Mask(text string, secrets []string) string {
	return string(newMasker(secrets).filter([]byte(text), true))
}

// filter returns a chunk with its secrets replaced. Unless the chunk is the last one, an end that may begin a
// secret is returned with the next. Secrets that overlap get one mask.
func (m *masker) filter(chunk []byte, last bool) []byte {
	if len(m.held) > 0 {
		chunk = append(m.held, chunk...)
	}
	end, all := m.undecided(chunk), m.find(chunk)
	if len(m.secrets) > 0 && bytes.IndexByte(chunk, '\x1b') >= 0 { // reports drop colours, which would join the parts
		plain, offsets := withoutColours(chunk)
		for _, found := range m.find(plain) {
			all = append(all, match{offsets[found.from], offsets[found.to-1] + 1})
		}
		if i := m.undecided(plain); i < len(plain) && len(chunk)-offsets[i] <= maxColoured {
			end = min(end, offsets[i])
		}
	}
	if last {
		end = len(chunk)
	}
	all = slices.DeleteFunc(all, func(found match) bool { return found.from >= end })
	slices.SortFunc(all, func(a, b match) int { return cmp.Compare(a.from, b.from) })
	var out []byte
	done := m.covered
	for _, found := range all {
		if found.from >= done {
			out = append(append(out, chunk[done:found.from]...), maskFor(chunk[found.from:found.to])...)
		}
		done = max(done, found.to)
	}
	m.held, m.covered = bytes.Clone(chunk[end:]), max(0, done-end)
	rest := chunk[min(done, end):end]
	if out == nil {
		return rest // without a copy
	}
	return append(out, rest...)
}

type match struct{ from, to int }

// escapeSequence matches a terminal control sequence, or as much of it as there is on the line: colours and
// cursor movement (CSI), titles and links (a string up to BEL or ESC \), and the short escapes.
var escapeSequence = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\x1b(?:\[[ -?]*[@-~]?|[\]P^_](?:.*?(?:\a|\x1b\\)|.*)|[ -/]*[0-~]?)`)
})

// StripEscapes returns a text without its control sequences.
func StripEscapes(text string) string {
	if !strings.Contains(text, "\x1b") {
		return text // without a copy
	}
	return escapeSequence().ReplaceAllString(text, "")
}

// withoutColours returns a text without its control sequences, and the offset of each byte that is left.
func withoutColours(text []byte) (plain []byte, offsets []int) {
	plain, offsets, at := make([]byte, 0, len(text)), make([]int, 0, len(text)), 0
	for _, sequence := range append(escapeSequence().FindAllIndex(text, -1), []int{len(text), len(text)}) {
		for ; at < sequence[0]; at++ {
			plain, offsets = append(plain, text[at]), append(offsets, at)
		}
		at = sequence[1]
	}
	return plain, offsets
}

// find returns the secrets in a text.
func (m *masker) find(text []byte) (all []match) {
	for _, secret := range m.secrets {
		for at := 0; ; {
			i := bytes.Index(text[at:], secret)
			if i < 0 {
				break
			}
			all = append(all, match{at + i, at + i + len(secret)})
			at += i + len(secret)
		}
	}
	return all
}

// undecided returns the first offset from which the text is an incomplete secret, or its length.
func (m *masker) undecided(text []byte) int {
	first := len(text)
	for _, secret := range m.secrets {
		for i := max(0, len(text)-len(secret)+1); i < first; i++ {
			if text[i] == secret[0] && bytes.HasPrefix(secret, text[i:]) {
				first = i
			}
		}
	}
	return first
}
