package config

import (
	"slices"
	"strings"
)

// listed returns n with the full form in place of each short form of a value: a single scalar or secret for a list, a
// mapping for the list of variables, a string for a secret, and a URL for a receiver.
func listed(n *node, f *field) *node {
	if f == nil || n.bad || n.repeated {
		return n
	}
	hasText := n.kind == scalar && n.text != "" && !n.null
	switch {
	case f.bare != nil && (hasText || isBareValue(n, f)):
		return shortMapping(f.bare.name, listed(n, f.bare))
	case f.plain && hasText:
		return shortMapping("value", n)
	case f.listsSecrets() && (hasText || n.kind == mapping):
		return &node{kind: list, pos: n.pos, items: []*node{listed(n, f.elem)}}
	case n.kind == scalar && f.takesScalar() && !mayMeanList(n.text):
		return &node{kind: list, pos: n.pos, items: []*node{n}}
	case f.pairs && n.kind == mapping && !lacksDash(n):
		return pairsOf(n)
	}
	return withChildren(n, f, func(_ step, child *node, k *field) *node { return listed(child, k) })
}

// withChildren returns n, a value of the field f, with the results of rewrite in place of its items and values. rewrite
// gets a nil field for an unknown key. n is copied if it changes, because YAML anchors may share it.
func withChildren(n *node, f *field, rewrite func(at step, child *node, k *field) *node) *node {
	out := n
	for i, item := range n.items {
		if v := rewrite(step{entry: i + 1}, item, f.elem); v != item {
			if out == n {
				out = n.clone()
			}
			out.items[i] = v
		}
	}
	for i, e := range n.entries {
		if v := rewrite(step{key: e.key}, e.value, f.compound().writtenKey(e.key)); v != e.value {
			if out == n {
				out = n.clone()
			}
			out.entries[i].value = v
		}
	}
	return out
}

// shortMapping returns the mapping with one key that a value stands for.
func shortMapping(key string, value *node) *node {
	out := mappingOf(value.pos, entry{key, value.pos, value})
	out.shortValue = true
	return out
}

// isBareValue reports whether a list or a mapping that is written for f is the value of f.bare.
func isBareValue(n *node, f *field) bool {
	if n.kind == list {
		return f.bare.kind == listKind
	}
	isOwnKey := func(e entry) bool { return f.key(e.key) != nil }
	return slices.ContainsFunc(n.entries, isSourceEntry) && !slices.ContainsFunc(n.entries, isOwnKey)
}

// jobList returns the list that a mapping of jobs stands for, in the order of the file.
func (c checker) jobList(n *node) *node {
	out := &node{kind: list, pos: n.pos, items: make([]*node, 0, len(n.entries))}
	if n.get("name").is(scalar) || n.get("command").is(scalar) {
		c.fail(n.pos, "jobs has the keys of a single job", "write the job's name as a key, and indent its other keys below that name")
		return out
	}
	c.out.noteSetting("jobs as a mapping", n.pos, shortFormsSince)
	for _, e := range n.entries {
		job := c.at(step{key: e.key})
		if e.value.bad {
			continue
		}
		if e.value.kind != mapping {
			job.fail(e.value.pos, "a job must be a mapping, not "+describeOrNothing(e.value), "indent schedule and command below the job's name")
			continue
		}
		item := mappingOf(e.pos, textEntry("name", e.pos, e.key))
		for _, own := range e.value.entries {
			if own.key == "name" {
				job.fail(own.pos, "this job already has a name, which is its key in jobs", "remove name")
				continue
			}
			item.entries = append(item.entries, own)
		}
		out.items = append(out.items, item)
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
