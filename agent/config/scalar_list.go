package config

import "strings"

// listed returns n with a list of one in place of each scalar that stands for a list. It copies the nodes that
// it changes, because YAML anchors may share them.
func listed(n *node, f *field) *node {
	if f == nil || n.bad || n.repeated {
		return n
	}
	if n.kind == scalar {
		if f.takesScalar() && !mayMeanList(n.text) {
			return &node{kind: list, pos: n.pos, items: []*node{n}}
		}
		return n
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

// mayMeanList reports whether a scalar is probably meant as no element, or as several. The checker refuses it.
func mayMeanList(text string) bool {
	return text == "" || text == "null" || text == "~" || strings.Contains(text, ",")
}
