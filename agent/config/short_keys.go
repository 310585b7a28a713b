package config

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// shortFormsSince is the release in which the short forms have appeared.
const shortFormsSince = "0.13"

// shortKeys lists the short names of settings. A short key is valid in each mapping that has a key of that kind at the
// long path. The checker sees a file as it is written. Then withLongKeys translates it, before the defaults are merged,
// so later code knows only the long keys.
var shortKeys = []shortKey{
	{name: "timeout", long: "executionTimeout", kind: durationKind},
	{name: "env", long: "environment", kind: listKind},
	{name: "workdir", long: "workingDirectory", kind: textKind},
	{name: "overlap", long: "concurrencyPolicy", kind: enumKind, values: []string{"allow", "skip", "replace"}, fallback: "allow"},
	{name: "retries", long: "onFailure.retry.maximumRetries", kind: intKind},
	{name: "retryDelay", long: "onFailure.retry.initialDelay", kind: durationKind, fallback: firstRetryDelay},
	{name: "notify", long: "report", kind: mapKind, bare: "urls"},
	{name: "notify", long: "onProblem.report", kind: mapKind, bare: "urls"},
}

// shortKey is a row of shortKeys.
type shortKey struct {
	name, long string
	kind       valueKind
	values     []string // the short names of the values of an enumeration, in the same order
	fallback   string   // the default, if it differs from that of the long key
	bare       string   // the key of the mapping whose value may be written in place of the mapping
}

// shortKeysOf returns the fields of the short keys that a mapping has.
func shortKeysOf(parent *field) (fields []*field) {
	for _, row := range shortKeys {
		path := strings.Split(row.long, ".")
		long := parent.descendant(path)
		if long == nil || long.kind != row.kind || parent.key(row.name) != nil {
			continue
		}
		f := *long
		f.name, f.hclName, f.since = row.name, tree.SnakeCase(row.name), shortFormsSince
		f.long, f.longPath = long, path
		f.asWritten = &tree.ShortKey{Name: row.name, LongPath: path}
		f.aliases = append([]string{long.name}, long.aliases...)
		f.bare = long.key(row.bare)
		if long.block != "" {
			f.block = f.hclName
		}
		if row.values != nil {
			f.enum = row.values
		}
		if row.fallback != "" {
			f.or(row.fallback)
		}
		fields = append(fields, &f)
	}
	return fields
}

// descendant returns the field at a path of keys below f, or nil.
func (f *field) descendant(path []string) *field {
	for _, name := range path {
		if f = f.key(name); f == nil {
			break
		}
	}
	return f
}

// writtenKey is like key, but also finds the short keys.
func (f *field) writtenKey(name string) *field {
	if k := f.key(name); k != nil {
		return k
	}
	if i := slices.IndexFunc(f.short, func(k *field) bool { return k.name == name }); i >= 0 {
		return f.short[i]
	}
	return nil
}

// preferred returns the short key that a mapping has for its key k, or else k.
func (f *field) preferred(k *field) *field {
	if i := slices.IndexFunc(f.short, func(short *field) bool { return short.long == k }); i >= 0 {
		return f.short[i]
	}
	return k
}

// otherSpelling returns the short name of a long key of a mapping, and the long name of a short key. It returns "" for
// other keys.
func (f *field) otherSpelling(name string) string {
	for _, k := range f.short {
		switch name {
		case k.name:
			return k.long.name
		case k.long.name:
			return k.name
		}
	}
	return ""
}

// withNotify returns a path of keys with notify in place of report.
func withNotify(path string) string {
	return strings.TrimSuffix(strings.Replace(path+".", ".report.", ".notify.", 1), ".")
}

// withLongKeys returns a value of the field f in which the long keys replace the short ones. It reports a setting that
// has both spellings.
func (c checker) withLongKeys(n *tree.Node, f *field) *tree.Node {
	if f == nil || n.Kind == tree.Scalar || n.Bad || n.Repeated {
		return n
	}
	n = withChildren(n, f, func(at step, child *tree.Node, k *field) *tree.Node { return c.at(at).withLongKeys(child, k) })
	isShort := func(e tree.Entry) bool { return f.key(e.Key) == nil && f.writtenKey(e.Key) != nil }
	if len(f.short) == 0 || !slices.ContainsFunc(n.Entries, isShort) {
		return n
	}
	out := n.Clone()
	out.Entries = slices.DeleteFunc(out.Entries, isShort)
	for _, e := range n.Entries {
		if !isShort(e) {
			continue
		}
		k := f.writtenKey(e.Key)
		if other := out.Descendant(k.longPath); other != nil {
			long := c.src.Spell(strings.Join(k.longPath, "."))
			c.at(step{key: e.Key}).fail(e.Pos, c.name(k)+" is the short name of "+long+", which is already set at "+fileLine(other.Pos), "keep one of the two")
			continue
		}
		setBelow(out, longEntry(e, k))
	}
	return out
}

// longEntry returns the entry that an entry with the short key k stands for.
func longEntry(short tree.Entry, k *field) tree.Entry {
	value := *short.Value
	if i := slices.Index(k.enum, value.Text); i >= 0 {
		value.Text = k.long.enum[i]
	}
	e := tree.Entry{Key: k.long.name, Pos: short.Pos, Value: &value}
	e.Value.WrittenAs = k.asWritten
	for _, parent := range slices.Backward(k.longPath[:len(k.longPath)-1]) {
		e = tree.Entry{Key: parent, Pos: short.Pos, Value: tree.MappingOf(short.Pos, e)}
		e.Value.WrittenAs = k.asWritten
	}
	return e
}

// setBelow adds the result of longEntry to a mapping that is not shared yet. It keeps the other keys along the path.
func setBelow(n *tree.Node, e tree.Entry) {
	old := n.Find(e.Key)
	switch {
	case old == nil:
		n.Entries = append(n.Entries, e)
	case old.Value.Kind == tree.Mapping: // The checker reports any other value.
		old.Value = old.Value.Clone()
		setBelow(old.Value, e.Value.Entries[0])
	}
}

// firstRetryDelay is the default delay of a job that has the key retries, in seconds. The long key's delay of one second
// would use up all attempts within one short outage.
const firstRetryDelay = "30"

// retryDefaults is the lowest layer of defaults for such a job.
var retryDefaults = tree.MappingOf(tree.Pos{}, tree.Entry{Key: "onFailure", Value: tree.MappingOf(tree.Pos{},
	tree.Entry{Key: "retry", Value: tree.MappingOf(tree.Pos{}, tree.TextEntry("initialDelay", tree.Pos{}, firstRetryDelay))},
)})

// settings returns the keys of a job, merged with its defaults. It uses the empty buffer as mergedIn does.
func (r *rawJob) settings(buffer []tree.Entry) *tree.Node {
	all := mergedIn(buffer, r.defaults, r.own, jobKeys)
	retry := all.Get("onFailure").Get("retry")
	limit := retry.Get("maximumRetries")
	if count, _ := intOf(limit); count != 0 && limit.IsShort() && retry.Get("initialDelay") == nil {
		return merged(retryDefaults, all, jobKeys)
	}
	return all
}
