package config

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/internal/lists"
)

// kind is the type of a node.
type kind uint8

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
	writtenAs *field

	pos
	text    string  // of scalars, as written: nothing is typed before the schema does
	entries []entry // of mappings, in order, keys unique
	items   []*node // of lists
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

func mappingOf(at pos, entries ...entry) *node {
	return &node{kind: mapping, pos: at, entries: entries}
}

// texts returns the text of each node. The result is never nil.
func texts(nodes []*node) []string { return lists.Map(nodes, func(n *node) string { return n.text }) }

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
func (n *node) str(key string) string { return textOr(n.get(key), "") }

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

// pairsOf turns a mapping into the list of {key, value} that the schema has for it. A call
// of env or file, or an object with the source of a value, gives the keys beside key.
func pairsOf(n *node) *node {
	out := &node{kind: list, pos: n.pos}
	for _, e := range n.entries {
		item := mappingOf(e.pos, textEntry("key", e.pos, e.key))
		hasSource := slices.ContainsFunc(e.value.entries, isSourceEntry)
		if hasSource && e.value.get("key") == nil {
			item.entries = append(item.entries, e.value.entries...)
		} else {
			item.set(entry{"value", e.value.pos, e.value})
		}
		out.items = append(out.items, item)
	}
	return out
}

// inFile returns a position that refers to a whole file.
func inFile(path string) pos { return pos{src: &source{name: path}} }

// fileLine returns file:line.
func fileLine(at pos) string { return Origin{at.src.name, int(at.line)}.String() }

// spell returns a key as the file of a node spells it. That is the short key if the node was written with it.
func spell(n *node, key string) string {
	if n.isShort() && slices.Contains(n.writtenAs.longPath, key) {
		key = n.writtenAs.name
	}
	if n != nil && n.src != nil {
		return n.src.spell(key)
	}
	return key
}

// merged overlays own on inherited. Mappings other than secrets are merged by key and variables by
// name; all other values are replaced. It modifies neither and shares unchanged nodes.
func merged(inherited, own *node, f *field) *node { return mergedIn(nil, inherited, own, f) }

// mergedIn is merged. It stores the entries of a merged mapping in the empty buffer, if they fit.
func mergedIn(buffer []entry, inherited, own *node, f *field) *node {
	switch {
	case inherited == nil || own == nil || f == nil || f.kind == secretKind || inherited.kind != own.kind:
		return cmp.Or(own, inherited)
	case f.pairs && own.kind == list:
		all := slices.Concat(inherited.items, own.items)
		inheritPath(all[:len(inherited.items)], all[len(inherited.items):])
		items := lastByKey(all, func(item *node) string { return item.str("key") })
		return &node{kind: list, pos: own.pos, items: items}
	case len(inherited.entries) == 0:
		return own
	case len(own.entries) == 0:
		return inherited
	case f.kind == freeMapKind:
		return mappingOf(own.pos, lastEntries(inherited.entries, own.entries)...)
	}
	entries := append(slices.Grow(buffer, len(inherited.entries)+len(own.entries)), inherited.entries...)
	for _, e := range own.entries {
		if i := slices.IndexFunc(inherited.entries, func(old entry) bool { return old.key == e.key }); i >= 0 {
			entries[i] = entry{e.key, e.pos, merged(entries[i].value, e.value, f.key(e.key))}
		} else {
			entries = append(entries, e)
		}
	}
	return mappingOf(own.pos, entries...)
}

// mergedDefaults merges one or more layers of defaults; later ones win. It merges halves, so that
// a variable is not copied once for each later layer.
func mergedDefaults(layers []*node) *node {
	half := len(layers) / 2
	if half == 0 {
		return layers[0]
	}
	return merged(mergedDefaults(layers[:half]), mergedDefaults(layers[half:]), jobKeys)
}

// identical reports in constant time whether two slices are the same memory, or both empty.
func identical[T any](a, b []T) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// lastEntries concatenates lists of entries and applies lastByKey.
func lastEntries(all ...[]entry) []entry {
	return lastByKey(slices.Concat(all...), func(e entry) string { return e.key })
}

// lastByKey removes duplicates in place. Each key keeps its first position and its last item.
func lastByKey[T any](items []T, key func(T) string) []T {
	out, at := items[:0], make(map[string]int, len(items))
	for _, item := range items {
		if i, ok := at[key(item)]; ok {
			out[i] = item
		} else {
			at[key(item)] = len(out)
			out = append(out, item)
		}
	}
	return out
}
