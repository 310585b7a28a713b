package config

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/sensitive"
)

// Diagnostics quote lines of the configuration, and appear in logs and in the API. A quoted line shows a value only
// if the schema allows its key at that position and does not mark the key as secret. This file defines the rules, and
// maskScanner applies them.

var mask = []rune(diag.Masked)

// showsValue reports whether a scalar that is written for the field may be quoted. f is nil for an unknown key.
func (f *field) showsValue() bool {
	if f == nil || f.kind == anyKind {
		return false
	}
	return !f.unquoted && !f.holdsSecret()
}

// showsNames reports whether unknown keys below the field may be quoted. Below a secret, such a key may be the secret
// itself. f is nil for an unknown key.
func (f *field) showsNames() bool { return f != nil && !f.secret() }

// child returns the field of a key or an HCL block below f, or below an element if f is a list. It returns nil if the
// schema has no such key. f may be nil.
func (f *field) child(name string, d tree.Dialect) *field {
	switch {
	case f == nil, f.kind == anyKind:
		return f
	case f.pairs: // The keys are the names of variables.
		return nil
	case f.kind == freeMapKind && !f.sensitive && !sensitive.Header(name):
		return cmp.Or(f.elem, text(name))
	case f.keyed: // The key is the name of a job, unless the dash of a list is missing.
		return cmp.Or(f.elem.child(name, d), f.elem)
	case f.kind == listKind:
		return f.elem.child(name, d)
	case f == fileKeys && name == "state":
		return stateKeys
	case f == fileKeys && name == "dags", f == dagOrTaskKeys && name == "tasks":
		return dagOrTaskKeys
	}
	for _, k := range f.compound().writable() {
		matchesInHCL := k.hclName == name || (k.block != "" && k.block == name)
		if k.name == name || (d == tree.HCL && matchesInHCL) {
			return k
		}
	}
	return nil
}

// dagOrTaskKeys has all keys that may appear in the section dags.
var dagOrTaskKeys = object("", slices.Concat(dagKeys.keys, taskKeys.keys, jobKeys.keys)...)

// schemaNames returns the names of all keys of the schema, in YAML and HCL. These names may be quoted anywhere.
var schemaNames = sync.OnceValue(func() map[string]bool {
	names := map[string]bool{}
	fileKeys.visit(tree.YAML, "", func(_ string, k *field) { names[k.name], names[k.hclName] = true, true })
	return names
})

// credentialAt returns the offset of a credential inside a value that is not secret itself, as in the command
// curl -H "Authorization: TEXT". It returns the length of the value if there is none.
func credentialAt(value string) int {
	for from := 0; ; {
		separator := from + indexOrEnd(value[from:], ":=")
		if separator == len(value) {
			return separator
		}
		before := strings.TrimRight(value[from:separator], `"' `)
		lastWord := before[strings.LastIndexAny(before, " \t{,\"'?&")+1:]
		name := strings.TrimLeft(lastWord, "-")
		from = separator + 1
		isSensitive := diag.PlainKey(name) && sensitive.Header(name)
		if isSensitive || strings.EqualFold(name, "url") || strings.EqualFold(name, "value") {
			return len(value) - len(strings.TrimLeft(value[from:], " "))
		}
	}
}

// span is a part of a text, in bytes.
type span struct{ from, to int }

// hiddenFrom returns the hidden parts of a YAML or HCL file that end after an offset.
func hiddenFrom(src *tree.Source, offset int) []span {
	s := infoOf(src)
	if !s.scanned {
		s.hidden = hiddenSpans(string(src.Text), src.Dialect)
		s.scanned = true
	}
	first := sort.Search(len(s.hidden), func(i int) bool { return s.hidden[i].to > offset })
	return s.hidden[first:]
}

// hides reports whether any text between two offsets of a YAML or HCL file may be a secret.
func hides(s *tree.Source, from, to int) bool {
	spans := hiddenFrom(s, from)
	return len(spans) > 0 && spans[0].from < to
}

// maskedLine returns a line in which possible secrets are replaced, and the new index of the character at caret.
func maskedLine(s *tree.Source, line, caret int) ([]rune, int) {
	text := s.Line(line)
	var spans []span
	if s.Dialect == tree.Crontab {
		if short := crontab.ShownEntry(text); utf8.RuneCountInString(short) < utf8.RuneCountInString(text) {
			text = short
			caret = min(caret, utf8.RuneCountInString(short)-1)
		}
		if from := crontab.VariableAt(text); from < len(text) {
			spans = append(spans, span{from, len(text)})
		}
		return maskSpans(text, spans, caret)
	}
	start := s.LineStart(line)
	for _, hidden := range hiddenFrom(s, start) {
		if hidden.from >= start+len(text) {
			break
		}
		spans = append(spans, span{max(hidden.from-start, 0), min(hidden.to-start, len(text))})
	}
	return maskSpans(text, spans, caret)
}

// maskSpans masks the given spans of a line, and the user and password of each URL. It also returns the new index of
// the caret.
func maskSpans(text string, spans []span, caret int) ([]rune, int) {
	for _, loc := range sensitive.Login().FindAllStringIndex(text, -1) {
		spans = append(spans, span{loc[0] + len("://"), loc[1] - 1})
	}
	slices.SortStableFunc(spans, func(a, b span) int { return a.from - b.from })
	var out []rune
	done := 0      // how many bytes of text have been processed
	read := 0      // how many characters these bytes contain
	moved := caret // the index of the caret in out
	for _, sp := range spans {
		if sp.from > done || done == 0 { // Adjacent and overlapping spans share one mask.
			kept := []rune(text[done:sp.from])
			out = append(out, kept...)
			out = append(out, mask...)
			done = sp.from
			read += len(kept)
		}
		if caret >= read {
			moved = len(out) - len(mask) // never point into a secret
		}
		end := max(done, sp.to)
		read += utf8.RuneCountInString(text[done:end])
		done = end
		if caret >= read {
			moved = len(out) + caret - read
		}
	}
	return append(out, []rune(text[done:])...), moved
}

// quoteURL returns an address for messages, with the user info of a URL masked.
func quoteURL(address string) string { return diag.Quote(sensitive.WithoutLogin(address)) }
