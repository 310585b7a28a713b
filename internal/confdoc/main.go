// Command confdoc writes the reference of the configuration's keys, from the schema of
// the loader and the texts of this package. Run it with go generate.
package main

import (
	"cmp"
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
	id    bool // whether the keys can be part of the job-set id
	// skip are keys that are described elsewhere, and where.
	skip map[string]string
}

// page returns the whole page. It is an error if a key has no text.
func page() (string, error) {
	w := writer{text: head}
	for _, p := range parts {
		w.part(p)
	}
	return w.text + tail, w.err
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
	w.row(p, "key", "in HCL", "type", "default", "range", "id", "meaning")
	w.row(p, slices.Repeat([]string{"---"}, 7)...)
	w.keys(p, parent{Key: at})
}

// row writes one line of a table. The sixth cell is left out unless the table has the column id.
func (w *writer) row(p part, cells ...string) {
	for i, cell := range cells {
		if i != 5 || p.id {
			w.text += "| " + strings.ReplaceAll(cell, "|", `\|`) + " "
		}
	}
	w.text += "|\n"
}

// parent is the mapping that holds a key.
type parent struct {
	config.Key
	shown, hcl string // prefixes of its keys
}

// keys writes one row for each key of a mapping, followed by the rows of the keys below it.
func (w *writer) keys(p part, in parent) {
	for _, k := range in.Keys {
		shown, kind, fallback := in.shown+k.Name, k.Type, k.Absent
		if k.About == "" {
			w.err = errors.Join(w.err, fmt.Errorf("the key %q of %q has no text", shown, p.path))
		}
		if k.Required {
			kind += ", required"
		}
		if k.Default != nil && *k.Default == "" {
			fallback = "empty" // the shell on Windows
		} else if k.Default != nil {
			fallback = "`" + *k.Default + "`"
		}
		where, elsewhere := p.skip[shown]
		w.row(p, "`"+shown+"`", inHCL(in, k), kind, fallback, k.Limits, cmp.Or(k.ID, "yes"), strings.TrimSpace(k.About+" "+where))
		if !elsewhere {
			w.keys(p, parent{k, shown + ".", in.hcl + cmp.Or(k.Block, k.HCL) + "."})
		}
	}
}

// inHCL shows how HCL spells a key.
func inHCL(in parent, k config.Key) string {
	plain := "`" + in.hcl + k.HCL + "`"
	block := "`" + in.hcl + k.Block + " { }`"
	switch {
	case in.Pairs:
		return ""
	case k.Name == in.Label:
		return "label of the block"
	case k.Block == "":
		return plain
	case k.Pairs:
		return "`" + in.hcl + k.Block + " { NAME = \"VALUE\" }`"
	case k.Label != "":
		return "`" + in.hcl + k.Block + " \"" + strings.ToUpper(k.Label) + "\" { }`"
	case strings.Contains(k.Type, " or "):
		return plain + " or " + block
	}
	return block
}
