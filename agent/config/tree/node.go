package tree

import (
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"
)

// Kind is the type of a node.
type Kind uint8

// The kinds of nodes.
const (
	Scalar Kind = iota
	Mapping
	List
)

// Pos is a position in a file. It is zero for built-in values.
type Pos struct {
	Src          *Source
	Line, Column int32 // from 1; column counts characters
}

// Moved returns the position n characters further right.
func (p Pos) Moved(n int) Pos {
	p.Column += int32(n)
	return p
}

// Node is one value of a file, whatever the file's language. Nodes are never changed
// once a parser has returned them, and may be shared (a YAML alias, defaults).
type Node struct {
	Kind     Kind
	Bad      bool // already reported as invalid; suppresses further errors
	Repeated bool // a copy of a value of the list item before, so checks and searches skip it
	Null     bool // the text is one of YAML's words for no value, without quotes

	// ShortValue is set if the parser has returned a shorter form of this value, such as a URL for a receiver.
	ShortValue bool
	// WrittenAs is the short key that has produced this value, or one of the mappings around it. It is nil for other values.
	WrittenAs *ShortKey

	Pos
	Text    string  // of scalars, as written: nothing is typed before the schema does
	Entries []Entry // of mappings, in order, keys unique
	Items   []*Node // of lists
}

// ShortKey is a name that a file may write in place of a longer key.
type ShortKey struct {
	Name     string
	LongPath []string // the keys that it stands for, from the same mapping
}

// Entry is one key of a mapping with its value.
type Entry struct {
	Key   string // the schema's spelling, or the file's if the schema has no such key
	Pos   Pos    // of the key
	Value *Node
}

// TextEntry returns an entry whose key and scalar value are at the same position.
func TextEntry(key string, at Pos, text string) Entry {
	return Entry{key, at, &Node{Pos: at, Text: text}}
}

// MappingOf returns a mapping with the given entries.
func MappingOf(at Pos, entries ...Entry) *Node {
	return &Node{Kind: Mapping, Pos: at, Entries: entries}
}

// Find returns the entry of a key of a mapping, or nil. It is nil-safe, as Get is.
func (n *Node) Find(key string) *Entry {
	for i := range n.Members() {
		if n.Entries[i].Key == key {
			return &n.Entries[i]
		}
	}
	return nil
}

// Get returns the value of a key of a mapping, or nil.
func (n *Node) Get(key string) *Node {
	if e := n.Find(key); e != nil {
		return e.Value
	}
	return nil
}

// Str returns the text of a key, or "" if it is absent or not a scalar.
func (n *Node) Str(key string) string {
	if value := n.Get(key); value != nil {
		return value.Text
	}
	return ""
}

// Is reports whether n is present and of this kind.
func (n *Node) Is(k Kind) bool { return n != nil && n.Kind == k }

// Elements returns the items of n, or none if it is nil or not a list.
func (n *Node) Elements() []*Node {
	if n == nil {
		return nil
	}
	return n.Items
}

// Members returns the entries of n, or none if it is nil or not a mapping.
func (n *Node) Members() []Entry {
	if n == nil {
		return nil
	}
	return n.Entries
}

// Clone returns a copy whose entries and items may be replaced.
func (n *Node) Clone() *Node {
	out := *n
	out.Entries, out.Items = slices.Clone(n.Entries), slices.Clone(n.Items)
	return &out
}

// Set adds or replaces an entry of a mapping that is not shared yet.
func (n *Node) Set(e Entry) {
	if old := n.Find(e.Key); old != nil {
		*old = e
	} else {
		n.Entries = append(n.Entries, e)
	}
}

// OneOrMany returns the items of a list, or else the value itself.
func (n *Node) OneOrMany() []*Node {
	if n.Kind == List {
		return n.Items
	}
	return []*Node{n}
}

// Blank reports whether n is an empty scalar.
func (n *Node) Blank() bool { return n.Is(Scalar) && n.Text == "" }

// At returns the position of a byte in a scalar. If the scalar is escaped or spans lines, it returns
// the position of the scalar.
func (n *Node) At(offset int) Pos {
	for lead := range 2 { // bare, or after a quote
		if offset <= len(n.Text) && strings.HasPrefix(n.Moved(lead).Rest(), n.Text) {
			return n.Moved(lead + utf8.RuneCountInString(n.Text[:offset]))
		}
	}
	return n.Pos
}

// Path returns the path that a scalar names. A relative one begins at the directory of its file.
func (n *Node) Path() string {
	if filepath.IsAbs(n.Text) {
		return n.Text
	}
	return filepath.Join(filepath.Dir(n.Src.Name), n.Text)
}

// Each calls visit for n and the values below it. It skips those below a node for which visit returns false.
func (n *Node) Each(visit func(*Node) bool) {
	if n == nil || !visit(n) {
		return
	}
	for _, e := range n.Entries {
		e.Value.Each(visit)
	}
	for _, item := range n.Items {
		item.Each(visit)
	}
}

// InFile returns a position that refers to a whole file.
func InFile(path string) Pos { return Pos{Src: &Source{Name: path}} }

// Spell returns a key as the file of a node spells it. That is the short key if the node was written with it.
func Spell(n *Node, key string) string {
	if n.IsShort() && slices.Contains(n.WrittenAs.LongPath, key) {
		key = n.WrittenAs.Name
	}
	if n != nil && n.Src != nil {
		return n.Src.Spell(key)
	}
	return key
}

// Descendant returns the value at a path of keys below n, or nil.
func (n *Node) Descendant(path []string) *Node {
	for _, key := range path {
		n = n.Get(key)
	}
	return n
}

// IsShort reports whether n is present, and was written with a short key.
func (n *Node) IsShort() bool { return n != nil && n.WrittenAs != nil }
