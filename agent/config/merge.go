package config

import (
	"cmp"
	"slices"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// merged overlays own on inherited. Mappings other than secrets are merged by key and variables by
// name; all other values are replaced. It modifies neither and shares unchanged nodes.
func merged(inherited, own *tree.Node, f *field) *tree.Node { return mergedIn(nil, inherited, own, f) }

// mergedIn is merged. It stores the entries of a merged mapping in the empty buffer, if they fit.
func mergedIn(buffer []tree.Entry, inherited, own *tree.Node, f *field) *tree.Node {
	switch {
	case inherited == nil || own == nil || f == nil || f.kind == secretKind || inherited.Kind != own.Kind:
		return cmp.Or(own, inherited)
	case f.pairs && own.Kind == tree.List:
		all := slices.Concat(inherited.Items, own.Items)
		inheritPath(all[:len(inherited.Items)], all[len(inherited.Items):])
		items := tree.LastByKey(all, func(item *tree.Node) string { return item.Str("key") })
		return &tree.Node{Kind: tree.List, Pos: own.Pos, Items: items}
	case len(inherited.Entries) == 0:
		return own
	case len(own.Entries) == 0:
		return inherited
	case f.kind == freeMapKind:
		return tree.MappingOf(own.Pos, tree.LastEntries(inherited.Entries, own.Entries)...)
	}
	entries := append(slices.Grow(buffer, len(inherited.Entries)+len(own.Entries)), inherited.Entries...)
	for _, e := range own.Entries {
		if i := slices.IndexFunc(inherited.Entries, func(old tree.Entry) bool { return old.Key == e.Key }); i >= 0 {
			entries[i] = tree.Entry{Key: e.Key, Pos: e.Pos, Value: merged(entries[i].Value, e.Value, f.key(e.Key))}
		} else {
			entries = append(entries, e)
		}
	}
	return tree.MappingOf(own.Pos, entries...)
}

// mergedDefaults merges one or more layers of defaults; later ones win. It merges halves, so that
// a variable is not copied once for each later layer.
func mergedDefaults(layers []*tree.Node) *tree.Node {
	half := len(layers) / 2
	if half == 0 {
		return layers[0]
	}
	return merged(mergedDefaults(layers[:half]), mergedDefaults(layers[half:]), jobKeys)
}

// identical reports in constant time whether two slices are the same memory, or both empty.
func identical[T any](a, b []T) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }
