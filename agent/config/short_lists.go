package config

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// listed returns n with the full form in place of each short form of a value: a single scalar or secret for a list, a
// mapping for the list of variables, a string for a secret, and a URL for a receiver.
func listed(n *tree.Node, f *field) *tree.Node {
	if f == nil || n.Bad || n.Repeated {
		return n
	}
	hasText := n.Kind == tree.Scalar && n.Text != "" && !n.Null
	switch {
	case f.bare != nil && (hasText || isBareValue(n, f)):
		return shortMapping(f.bare.name, listed(n, f.bare))
	case f.plain && hasText:
		return shortMapping("value", n)
	case f.listsSecrets() && (hasText || n.Kind == tree.Mapping):
		return &tree.Node{Kind: tree.List, Pos: n.Pos, Items: []*tree.Node{listed(n, f.elem)}}
	case n.Kind == tree.Scalar && f.takesScalar() && !mayMeanList(n.Text):
		return &tree.Node{Kind: tree.List, Pos: n.Pos, Items: []*tree.Node{n}}
	case f.pairs && n.Kind == tree.Mapping && !lacksDash(n):
		return tree.PairsOf(n)
	}
	return withChildren(n, f, func(_ step, child *tree.Node, k *field) *tree.Node { return listed(child, k) })
}

// withChildren returns n, a value of the field f, with the results of rewrite in place of its items and values. rewrite
// gets a nil field for an unknown key. n is copied if it changes, because YAML anchors may share it.
func withChildren(n *tree.Node, f *field, rewrite func(at step, child *tree.Node, k *field) *tree.Node) *tree.Node {
	out := n
	for i, item := range n.Items {
		if v := rewrite(step{entry: i + 1}, item, f.elem); v != item {
			if out == n {
				out = n.Clone()
			}
			out.Items[i] = v
		}
	}
	for i, e := range n.Entries {
		if v := rewrite(step{key: e.Key}, e.Value, f.compound().writtenKey(e.Key)); v != e.Value {
			if out == n {
				out = n.Clone()
			}
			out.Entries[i].Value = v
		}
	}
	return out
}

// shortMapping returns the mapping with one key that a value stands for.
func shortMapping(key string, value *tree.Node) *tree.Node {
	out := tree.MappingOf(value.Pos, tree.Entry{Key: key, Pos: value.Pos, Value: value})
	out.ShortValue = true
	return out
}

// isBareValue reports whether n, a list or a mapping that is written for f, is short for a mapping with the single key f.bare.
// For example, "slack: {fromFile: F}" is short for "slack: {url: {fromFile: F}}".
func isBareValue(n *tree.Node, f *field) bool {
	if n.Kind == tree.List {
		return f.bare.kind == listKind
	}
	isOwnKey := func(e tree.Entry) bool { return f.key(e.Key) != nil }
	return slices.ContainsFunc(n.Entries, tree.IsSourceEntry) && !slices.ContainsFunc(n.Entries, isOwnKey)
}

// jobList returns the list that a mapping of jobs stands for, in the order of the file.
func (c checker) jobList(n *tree.Node) *tree.Node {
	out := &tree.Node{Kind: tree.List, Pos: n.Pos, Items: make([]*tree.Node, 0, len(n.Entries))}
	if n.Get("name").Is(tree.Scalar) || n.Get("command").Is(tree.Scalar) {
		c.fail(n.Pos, "jobs has the keys of a single job", "write the job's name as a key, and indent its other keys below that name")
		return out
	}
	c.out.noteSetting("jobs as a mapping", n.Pos, shortFormsSince)
	for _, e := range n.Entries {
		job := c.at(step{key: e.Key})
		if e.Value.Bad {
			continue
		}
		if e.Value.Kind != tree.Mapping {
			job.fail(e.Value.Pos, "a job must be a mapping, not "+describeOrNothing(e.Value), "indent schedule and command below the job's name")
			continue
		}
		item := tree.MappingOf(e.Pos, tree.TextEntry("name", e.Pos, e.Key))
		for _, own := range e.Value.Entries {
			if own.Key == "name" {
				job.fail(own.Pos, "this job already has a name, which is its key in jobs", "remove name")
				continue
			}
			item.Entries = append(item.Entries, own)
		}
		out.Items = append(out.Items, item)
	}
	return out
}

// takesScalar reports whether the field is a list for which one scalar may be written.
func (f *field) takesScalar() bool {
	return f.kind == listKind && f.elem.kind != anyKind && f.elem.nodeKind() == tree.Scalar
}

// listsSecrets reports whether the field is a list of secrets, for which one secret may be written.
func (f *field) listsSecrets() bool { return f.kind == listKind && f.elem.kind == secretKind }

// mayMeanList reports whether a scalar is probably meant as no element, or as several. The checker refuses it.
func mayMeanList(text string) bool {
	return text == "" || text == "null" || text == "~" || strings.Contains(text, ",")
}

// lacksDash reports whether a mapping of variables is probably one entry of their list, such as {key: A, value: b}.
// The checker refuses it.
func lacksDash(n *tree.Node) bool {
	return n.Get("key") != nil && slices.ContainsFunc(n.Entries, tree.IsSourceEntry)
}
