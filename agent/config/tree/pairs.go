package tree

import "slices"

// PairsOf turns a mapping into the list of {key, value} that the schema has for it. A call
// of env or file, or an object with the source of a value, gives the keys beside key.
func PairsOf(n *Node) *Node {
	out := &Node{Kind: List, Pos: n.Pos}
	for _, e := range n.Entries {
		item := MappingOf(e.Pos, TextEntry("key", e.Pos, e.Key))
		hasSource := slices.ContainsFunc(e.Value.Entries, IsSourceEntry)
		if hasSource && e.Value.Get("key") == nil {
			item.Entries = append(item.Entries, e.Value.Entries...)
		} else {
			item.Set(Entry{"value", e.Value.Pos, e.Value})
		}
		out.Items = append(out.Items, item)
	}
	return out
}

// IsSecretSource reports whether a key gives a secret or a variable its value.
func IsSecretSource(key string) bool {
	return key == "value" || key == "fromFile" || key == "fromEnvVar"
}

// IsSourceEntry reports whether an entry gives a secret or a variable its value.
func IsSourceEntry(e Entry) bool { return IsSecretSource(e.Key) }

// LastEntries concatenates lists of entries and applies LastByKey.
func LastEntries(all ...[]Entry) []Entry {
	return LastByKey(slices.Concat(all...), func(e Entry) string { return e.Key })
}

// LastByKey removes duplicates in place. Each key keeps its first position and its last item.
func LastByKey[T any](items []T, key func(T) string) []T {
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
