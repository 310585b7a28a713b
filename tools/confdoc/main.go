// Command confdoc writes the reference of the configuration's keys, from the schema of
// the loader and the texts of this package. Run it with go generate.
package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
)

//go:generate go run . ../../website/reference.md

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: confdoc FILE")
		os.Exit(2)
	}
	text, err := page()
	if err == nil {
		err = os.WriteFile(os.Args[1], []byte(text), 0o644)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "confdoc:", err)
		os.Exit(1)
	}
}

// part is one table of the page: the keys below a path of the schema.
type part struct {
	title string
	path  string // of the mapping; "" is the top level
	intro string
	// skip are keys whose own keys get no rows, with a text that is added to their meaning.
	skip map[string]string
	omit []string // keys that the intro covers
	// plain are mappings that get no row, because the rows of their keys say everything.
	plain []string
}

// page returns the whole page. It is an error if a key has no text.
func page() (string, error) {
	w := writer{text: head}
	for _, p := range parts {
		w.part(p)
	}
	return w.text, w.err
}

type writer struct {
	text string
	err  error
}

func (w *writer) part(p part) {
	at := config.Key{Keys: config.Schema()}
	for _, name := range strings.Fields(strings.ReplaceAll(p.path, ".", " ")) {
		i := slices.IndexFunc(at.Keys, func(k config.Key) bool { return k.Name == name })
		if i < 0 {
			w.err = errors.Join(w.err, fmt.Errorf("the schema has no %s", p.path))
			return
		}
		at = at.Keys[i]
	}
	w.text += "\n## " + p.title + "\n\n"
	if p.intro != "" {
		w.text += p.intro + "\n\n"
	}
	w.row("Key", "Type", "Default", "Meaning")
	w.row("---", "---", "---", "---")
	w.keys(p, at.Keys, "")
}

func (w *writer) row(cells ...string) {
	for _, cell := range cells {
		w.text += "| " + strings.ReplaceAll(cell, "|", `\|`) + " "
	}
	w.text += "|\n"
}

// keys writes one row for each key, followed by the rows of the keys below it.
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
		case elsewhere:
			w.row("`"+path+"`", typeOf(k), defaultOf(k), sentences(k.About, where))
		case k.Type == "mapping" && len(k.Keys) == 1 && k.Keys[0].Name == "report":
			w.row("`"+path+".report`", "[report](#reports)", "", k.About)
		case k.Type == "mapping" && len(k.Keys) == 1 && k.Keys[0].Type == "secret": // one row says it all
			w.row("`"+path+"."+k.Keys[0].Name+"`", typeOf(k.Keys[0]), "", k.About)
		default:
			w.row("`"+path+"`", typeOf(k), defaultOf(k), sentences(k.About, notInID(k)))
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
