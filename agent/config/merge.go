package config

import (
	"cmp"
	"slices"
)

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
