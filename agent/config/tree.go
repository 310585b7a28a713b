package config

import (
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"
)

// kind is the type of a node.
type kind uint8

// The kinds of nodes.
const (
	scalar kind = iota
	mapping
	list
)

// pos is a position in a file. It is zero for built-in values.
type pos struct {
	src          *source
	line, column int32 // from 1; column counts characters
}

// moved returns the position n characters further right.
func (p pos) moved(n int) pos {
	p.column += int32(n)
	return p
}

// node is one value of a file, whatever the file's language. Nodes are never changed
// once a parser has returned them, and may be shared (a YAML alias, defaults).
type node struct {
	kind     kind
	bad      bool // already reported as invalid; suppresses further errors
	repeated bool // a copy of a value of the job before, so checks and searches skip it
	null     bool // the text is one of YAML's words for no value, without quotes

	// shortValue is set if the parser has returned a shorter form of this value, such as a URL for a receiver.
	shortValue bool
	// writtenAs is the short key that has produced this value, or one of the mappings around it. It is nil for other values.
	writtenAs *ShortKey

	pos
	text    string  // of scalars, as written: nothing is typed before the schema does
	entries []entry // of mappings, in order, keys unique
	items   []*node // of lists
}

// ShortKey is a name that a file may write in place of a longer key.
type ShortKey struct {
	Name     string
	LongPath []string // the keys that it stands for, from the same mapping
}

// entry is one key of a mapping with its value.
type entry struct {
	key   string // the schema's spelling, or the file's if the schema has no such key
	pos   pos    // of the key
	value *node
}

// textEntry returns an entry whose key and scalar value are at the same position.
func textEntry(key string, at pos, text string) entry {
	return entry{key, at, &node{pos: at, text: text}}
}

// mappingOf returns a mapping with the given entries.
func mappingOf(at pos, entries ...entry) *node {
	return &node{kind: mapping, pos: at, entries: entries}
}

// find returns the entry of a key of a mapping, or nil. It is nil-safe, as get is.
func (n *node) find(key string) *entry {
	for i := range n.members() {
		if n.entries[i].key == key {
			return &n.entries[i]
		}
	}
	return nil
}

// get returns the value of a key of a mapping, or nil.
func (n *node) get(key string) *node {
	if e := n.find(key); e != nil {
		return e.value
	}
	return nil
}

// str returns the text of a key, or "" if it is absent or not a scalar.
func (n *node) str(key string) string {
	if value := n.get(key); value != nil {
		return value.text
	}
	return ""
}

// is reports whether n is present and of this kind.
func (n *node) is(k kind) bool { return n != nil && n.kind == k }

// elements returns the items of n, or none if it is nil or not a list.
func (n *node) elements() []*node {
	if n == nil {
		return nil
	}
	return n.items
}

// members returns the entries of n, or none if it is nil or not a mapping.
func (n *node) members() []entry {
	if n == nil {
		return nil
	}
	return n.entries
}

// clone returns a copy whose entries and items may be replaced.
func (n *node) clone() *node {
	out := *n
	out.entries, out.items = slices.Clone(n.entries), slices.Clone(n.items)
	return &out
}

// set adds or replaces an entry of a mapping that is not shared yet.
func (n *node) set(e entry) {
	if old := n.find(e.key); old != nil {
		*old = e
	} else {
		n.entries = append(n.entries, e)
	}
}

// oneOrMany returns the items of a list, or else the value itself.
func (n *node) oneOrMany() []*node {
	if n.kind == list {
		return n.items
	}
	return []*node{n}
}

// blank reports whether n is an empty scalar.
func (n *node) blank() bool { return n.is(scalar) && n.text == "" }

// at returns the position of a byte in a scalar. If the scalar is escaped or spans lines, it returns
// the position of the scalar.
func (n *node) at(offset int) pos {
	for lead := range 2 { // bare, or after a quote
		if offset <= len(n.text) && strings.HasPrefix(n.moved(lead).rest(), n.text) {
			return n.moved(lead + utf8.RuneCountInString(n.text[:offset]))
		}
	}
	return n.pos
}

// path returns the path that a scalar names. A relative one begins at the directory of its file.
func (n *node) path() string {
	if filepath.IsAbs(n.text) {
		return n.text
	}
	return filepath.Join(filepath.Dir(n.src.name), n.text)
}

// each calls visit for n and the values below it. It skips those below a node for which visit returns false.
func (n *node) each(visit func(*node) bool) {
	if n == nil || !visit(n) {
		return
	}
	for _, e := range n.entries {
		e.value.each(visit)
	}
	for _, item := range n.items {
		item.each(visit)
	}
}

// inFile returns a position that refers to a whole file.
func inFile(path string) pos { return pos{src: &source{name: path}} }

// spell returns a key as the file of a node spells it. That is the short key if the node was written with it.
func spell(n *node, key string) string {
	if n.isShort() && slices.Contains(n.writtenAs.LongPath, key) {
		key = n.writtenAs.Name
	}
	if n != nil && n.src != nil {
		return n.src.spell(key)
	}
	return key
}

// descendant returns the value at a path of keys below n, or nil.
func (n *node) descendant(path []string) *node {
	for _, key := range path {
		n = n.get(key)
	}
	return n
}

// isShort reports whether n is present, and was written with a short key.
func (n *node) isShort() bool { return n != nil && n.writtenAs != nil }
