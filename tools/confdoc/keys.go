package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
)

// part is one section of the page: the keys below a path of the schema.
type part struct {
	title string
	path  string // of the mapping; "" is the top level
	intro string
	// prefix is put before the name of each key.
	prefix string
	// skip are keys whose own keys get no entries, with a text that is added to their meaning.
	skip map[string]string
	omit []string // keys that the intro or their parent's entry covers
	// plain are mappings that get no entry, because the entries of their keys say everything.
	plain []string
	// examples has an example of each key, by its path. It is nil if the part shows no examples.
	examples map[string]string
}

// keysPage returns the reference of all keys. It is an error if a key has no text.
func keysPage() (string, error) {
	w := writer{text: head}
	for _, p := range parts {
		w.part(p)
	}
	return w.text + longNames, w.err
}

// withoutLongKeys removes the keys that have a short name. paths are those that short keys further up stand for.
func withoutLongKeys(keys []config.Key, paths []string) (kept []config.Key) {
	for _, k := range keys {
		if k.Long != "" {
			paths = append(paths, k.Long)
		}
	}
	for _, k := range keys {
		var below []string
		for _, path := range paths {
			if rest, ok := strings.CutPrefix(path, k.Name+"."); ok {
				below = append(below, rest)
			}
		}
		if !slices.Contains(paths, k.Name) {
			k.Keys = withoutLongKeys(k.Keys, below)
			kept = append(kept, k)
		}
	}
	return kept
}

type writer struct {
	text string
	err  error
}

func (w *writer) part(p part) {
	at := config.Key{Keys: withoutLongKeys(config.SchemaWithShortKeys(), nil)}
	for name := range strings.FieldsSeq(strings.ReplaceAll(p.path, ".", " ")) {
		i := slices.IndexFunc(at.Keys, func(k config.Key) bool { return k.Name == name })
		if i < 0 {
			w.err = errors.Join(w.err, fmt.Errorf("the schema has no %s", p.path))
			return
		}
		at = at.Keys[i]
	}
	w.text += "\n## " + p.title + "\n"
	if p.intro != "" {
		w.text += "\n" + p.intro + "\n"
	}
	w.keys(p, at.Keys, "")
}

// entry describes the key with a path below the part.
func (w *writer) entry(p part, path, kind, byDefault, meaning string) {
	if byDefault != "" {
		kind += ". Default: " + byDefault
	}
	w.text += fmt.Sprintf("\n### `%s`\n\n*%s*\n\n%s.\n", p.prefix+path, kind, capitalised(meaning))
	if p.examples == nil {
		return
	}
	if p.examples[path] == "" {
		w.err = errors.Join(w.err, fmt.Errorf("the key %q of %q has no example", path, p.path))
	}
	w.text += "\nExample: `" + p.examples[path] + "`\n"
}

// capitalised makes the first letter a capital, also within a link.
func capitalised(text string) string {
	at := len(text) - len(strings.TrimPrefix(text, "["))
	end := min(at+1, len(text))
	return text[:at] + strings.ToUpper(text[at:end]) + text[end:]
}

// keys writes one entry for each key, followed by the entries of the keys below it.
func (w *writer) keys(p part, keys []config.Key, prefix string) {
	for _, k := range keys {
		path := prefix + k.Name
		k.About = strings.TrimSuffix(k.About, ".")
		if k.About == "" {
			w.err = errors.Join(w.err, fmt.Errorf("the key %q of %q has no text", path, p.path))
		}
		where, elsewhere := p.skip[path]
		switch {
		case slices.Contains(p.omit, path):
		case slices.Contains(p.plain, path):
			w.keys(p, k.Keys, path+".")
		case k.Name == "notify":
			w.entry(p, path, "[receivers](#reports)", "", sentences(k.About, where))
		case elsewhere:
			w.entry(p, path, typeOf(k), defaultOf(k), sentences(k.About, where))
		case k.Type == "mapping" && len(k.Keys) == 1 && k.Keys[0].Name == "notify":
			w.entry(p, path+".notify", "[receivers](#reports)", "", k.About)
		case k.Type == "mapping" && len(k.Keys) == 1 && k.Keys[0].Type == "secret": // one entry says it all
			w.entry(p, path+"."+k.Keys[0].Name, typeOf(k.Keys[0]), "", k.About)
		default:
			w.entry(p, path, typeOf(k), defaultOf(k), sentences(k.About, notInID(k)))
			if k.FreeNames {
				path += ".NAME"
			}
			w.keys(p, k.Keys, path+".")
		}
	}
}

// shortTypes replaces the words of error messages by the usual terms.
var shortTypes = strings.NewReplacer("true or false", "boolean", "whole number", "integer")

// typeOf returns the type of a key, with its range.
func typeOf(k config.Key) string {
	text := shortTypes.Replace(k.Type)
	if k.Required {
		text += ", required"
	}
	if k.Limits != "" {
		text += ": " + k.Limits
	}
	return text
}

func defaultOf(k config.Key) string {
	switch {
	case k.Default == nil && k.Absent == "none":
		return ""
	case k.Default == nil:
		return k.Absent
	case *k.Default == "":
		return "empty" // the shell on Windows
	}
	return "`" + *k.Default + "`"
}

func notInID(k config.Key) string {
	return map[string]string{"no": "Not in the job-set ID", "names": "Only names are in the job-set ID"}[k.ID]
}

func sentences(first, second string) string {
	if second == "" {
		return first
	}
	return first + ". " + second
}
