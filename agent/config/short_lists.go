package config

import (
	"slices"
	"strings"
)

// listed returns n with a list in place of each short form of a list: a single scalar or secret, or a mapping of variables.
// It also expands a secret that is written as a string. It copies the nodes that it changes, because YAML anchors may
// share them.
func listed(n *node, f *field) *node {
	if f == nil || n.bad || n.repeated {
		return n
	}
	hasText := n.kind == scalar && n.text != "" && !n.null
	if f.plain && hasText {
		return mappingOf(n.pos, entry{"value", n.pos, n})
	}
	if f.listsSecrets() && (hasText || n.kind == mapping) {
		return &node{kind: list, pos: n.pos, items: []*node{listed(n, f.elem)}}
	}
	if n.kind == scalar {
		if f.takesScalar() && !mayMeanList(n.text) {
			return &node{kind: list, pos: n.pos, items: []*node{n}}
		}
		return n
	}
	if f.pairs && n.kind == mapping && !lacksDash(n) {
		return pairsOf(n)
	}
	out := n
	for i, item := range n.items {
		if v := listed(item, f.elem); v != item {
			if out == n {
				out = n.clone()
			}
			out.items[i] = v
		}
	}
	for i, e := range n.entries {
		if v := listed(e.value, f.compound().key(e.key)); v != e.value {
			if out == n {
				out = n.clone()
			}
			out.entries[i].value = v
		}
	}
	return out
}

// takesScalar reports whether the field is a list for which one scalar may be written.
func (f *field) takesScalar() bool {
	return f.kind == listKind && f.elem.kind != anyKind && f.elem.nodeKind() == scalar
}

// listsSecrets reports whether the field is a list of secrets, for which one secret may be written.
func (f *field) listsSecrets() bool { return f.kind == listKind && f.elem.kind == secretKind }

// mayMeanList reports whether a scalar is probably meant as no element, or as several. The checker refuses it.
func mayMeanList(text string) bool {
	return text == "" || text == "null" || text == "~" || strings.Contains(text, ",")
}

// lacksDash reports whether a mapping of variables is probably one entry of their list, such as {key: A, value: b}.
// The checker refuses it.
func lacksDash(n *node) bool {
	return n.get("key") != nil && slices.ContainsFunc(n.entries, isSourceEntry)
}

func isSourceEntry(e entry) bool { return isSecretSource(e.key) }
