package config

import "slices"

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

// isSecretSource reports whether a key gives a secret or a variable its value.
func isSecretSource(key string) bool {
	return key == "value" || key == "fromFile" || key == "fromEnvVar"
}

// isSourceEntry reports whether an entry gives a secret or a variable its value.
func isSourceEntry(e entry) bool { return isSecretSource(e.key) }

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
