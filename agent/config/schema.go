package config

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lists"
)

// valueKind is the type of a key's value.
type valueKind uint8

const (
	textKind     valueKind = iota // any scalar
	boolKind                      // yes/true/on/1/y, no/false/off/0/n
	intKind                       // decimal
	floatKind                     // decimal or with exponent
	enumKind                      // one of field.enum, exactly
	mapKind                       // a mapping with field.keys
	freeMapKind                   // a mapping with free keys and scalars
	anyKind                       // anything at all
	listKind                      // a list of field.elem
	secretKind                    // a mapping with value, fromFile or fromEnvVar
	eitherKind                    // a scalar as in field.elem, or a list or mapping as in field.other
	identityKind                  // a name or a number
	durationKind                  // seconds, or numbers with units
)

// kindNames are what a value is called in messages and on the reference page.
var kindNames = [...]struct{ message, page string }{
	textKind:     {"a string", "string"},
	boolKind:     {"true or false", "true or false"},
	intKind:      {"a whole number", "whole number"},
	floatKind:    {"a number", "number"},
	mapKind:      {"a mapping", "mapping"},
	freeMapKind:  {"a mapping", "mapping of strings"},
	anyKind:      {"a string", "anything"},
	listKind:     {"a list", "list of strings"},
	secretKind:   {"a mapping", "secret"},
	identityKind: {"a name or a number", "name or number"},
	durationKind: {"a duration such as 90s, 1h30m or 7d", "duration"},
}

// field describes one key.
type field struct {
	name      string // in camelCase, as YAML files spell it
	hclName   string // snake_case
	kind      valueKind
	required  bool
	instead   []string // the keys whose presence makes it not required
	sensitive bool     // the text is a secret or may hold one: never show it
	unquoted  bool     // the text may be a secret, depending on other keys: diagnostics do not quote it
	enum      []string // of enumKind
	keys      []*field // of mapKind and secretKind
	byName    map[string]*field
	elem      *field // of listKind; the values of freeMapKind, unless texts; the scalar form of eitherKind
	other     *field // the list or mapping form of eitherKind
	several   *field // of eitherKind: a list of such values, if that is allowed too
	// block is the name of an HCL block that stands for one element of a list or
	// for the mapping itself; label is the key that the block's label holds.
	block, label string
	pairs        bool // a list of {key, value} that is merged by key, and that may be written as a mapping
	whole        bool // of durationKind: without fractions of a second
	plain        bool // of secretKind: a string stands for a mapping with that value

	short     []*field       // of mapKind: the short keys that a file may write as well; see shortKeys
	long      *field         // of a short key: the key that it stands for
	longPath  []string       // and the path of that key, from the same mapping
	asWritten *tree.ShortKey // and what its values have in Node.WrittenAs
	bare      *field         // of mapKind: the key whose value may be written in place of the mapping
	keyed     bool           // of listKind: a mapping may be written, whose keys are the labels of the elements

	info bool // the value is only shown to people, and does not affect what a job does

	since string // the release in which the key or this form of it has appeared; "" if that is long ago

	aliases []string // names in other programs, used only for suggestions

	fallback *string // the value if the key is absent; nil: none, or not one text
	implied  bool    // a mapping that is in effect with its fallbacks even if absent
	empty    bool    // an empty text is a value, and does not stand for the fallback
	explicit bool    // writing the fallback has another effect than leaving the key out
	target   string  // the struct field that holds the value, if it has another name

	bounds     bounds
	maxEntries int // of freeMapKind; 0 means no limit

	page Doc
}

// bounds is the range of a number. The zero value allows any.
type bounds struct {
	low, high float64
	text      string // the range in messages, "" for the plain numbers
}

// allow reports whether x is within the range. NaN is in none.
func (b bounds) allow(x float64) bool { return b.high == 0 || x >= b.low && x <= b.high }

// numbers describes the allowed range. above and least prefix an exclusive and an inclusive lower
// bound.
func (b bounds) numbers(above, least string) string {
	plain := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	switch {
	case b.low == math.SmallestNonzeroFloat64:
		return above + "0"
	case math.IsInf(b.high, 1):
		return least + plain(b.low)
	}
	return plain(b.low) + " to " + plain(b.high)
}

// Doc is the reference documentation of a key, except its type and default.
type Doc struct {
	About  string
	Limits string // allowed values, beyond what the type implies
	Absent string // describes a default that is not a single value
	ID     string // "no" or "names" if the job-set ID leaves out the key of a job, or its values
}

func newField(name string, k valueKind) *field {
	return &field{name: name, hclName: tree.SnakeCase(name), kind: k}
}

func text(name string) *field     { return newField(name, textKind) }
func boolean(name string) *field  { return newField(name, boolKind) }
func integer(name string) *field  { return newField(name, intKind) }
func float(name string) *field    { return newField(name, floatKind) }
func identity(name string) *field { return newField(name, identityKind) }
func duration(name string) *field { return newField(name, durationKind) }
func freeMap(name string) *field  { return newField(name, freeMapKind) }
func anything(name string) *field { return newField(name, anyKind) }

func enum(name string, values ...string) *field {
	f := newField(name, enumKind)
	f.enum = values
	return f
}

func object(name string, keys ...*field) *field {
	f := newField(name, mapKind)
	f.block, f.keys, f.byName = f.hclName, keys, make(map[string]*field, len(keys))
	for _, k := range keys {
		f.byName[k.name] = k
	}
	f.short = shortKeysOf(f)
	if len(keys) > 0 && keys[0].plain { // A receiver that needs only a URL may be written as that URL.
		f.bare = keys[0]
	}
	return f
}

func secret(name string) *field {
	f := object(name, text("value").hide(), text("fromFile"), text("fromEnvVar"))
	f.kind = secretKind
	return f
}

func listOf(name string, elem *field) *field {
	f := newField(name, listKind)
	f.elem = elem
	return f
}

func either(name string, scalarForm, otherForm *field) *field {
	f := newField(name, eitherKind)
	f.elem, f.other = scalarForm, otherForm
	return f
}

func (f *field) need() *field                   { f.required = true; return f }
func (f *field) unless(others ...string) *field { f.instead = others; return f }
func (f *field) hide() *field                   { f.sensitive = true; return f }
func (f *field) neverQuoted() *field            { f.unquoted = true; return f }
func (f *field) blocks(b, label string) *field  { f.block, f.label = b, label; return f }
func (f *field) asPairs() *field                { f.pairs, f.block = true, f.hclName; return f }
func (f *field) wholeSeconds() *field           { f.whole = true; return f }
func (f *field) orPlain() *field                { f.plain = true; return f }
func (f *field) orKeyed() *field                { f.keyed = true; return f }
func (f *field) knownAs(names ...string) *field { f.aliases = names; return f }
func (f *field) or(text string) *field          { f.fallback = &text; return f }
func (f *field) orEmpty() *field                { f.empty = true; return f }
func (f *field) mattersIfWritten() *field       { f.explicit = true; return f }
func (f *field) of(value *field) *field         { f.elem = value; return f }
func (f *field) always() *field                 { f.implied = true; return f }
func (f *field) newIn(release string) *field    { f.since = release; return f }
func (f *field) to(target string) *field        { f.target = target; return f }

func (f *field) between(low, high float64) *field { f.bounds.low, f.bounds.high = low, high; return f }
func (f *field) from(low float64) *field          { return f.between(low, math.Inf(1)) }
func (f *field) atMost(entries int) *field        { f.maxEntries = entries; return f }
func (f *field) positive() *field                 { return f.from(math.SmallestNonzeroFloat64) }
func (f *field) rangeAs(text string) *field       { f.bounds.text = text; return f }

func (f *field) doc(about string) *field   { f.page.About = about; return f }
func (f *field) limits(text string) *field { f.page.Limits = text; return f }
func (f *field) absent(text string) *field { f.page.Absent = text; return f }
func (f *field) inID(text string) *field   { f.page.ID = text; return f }

// shownDefault returns the fallback, or nil if the reference describes the absent key in words instead.
func (f *field) shownDefault() *string {
	if f.page.Absent != "" {
		return nil
	}
	return f.fallback
}

// informational marks a key of a job that is only shown to people. Nodes need not agree on such a key.
func (f *field) informational() *field {
	f.info = true
	return f.inID("no")
}

// orSeveral allows a list of the values of an eitherKind.
func (f *field) orSeveral() *field {
	f.several = listOf("", either("", f.elem, f.other))
	return f
}

// without returns a mapping with the keys of f except the named ones.
func (f *field) without(names ...string) *field {
	return object(f.name, slices.DeleteFunc(slices.Clone(f.keys), func(k *field) bool { return slices.Contains(names, k.name) })...)
}

// only returns a mapping with the named keys of f.
func (f *field) only(names ...string) *field {
	return object(f.name, lists.Map(names, f.key)...)
}

// compound returns the list or mapping form of an eitherKind, and otherwise f itself.
func (f *field) compound() *field { return cmp.Or(f.other, f) }

// key returns the field of one key of a mapping, or nil.
func (f *field) key(name string) *field { return f.byName[name] }

// writable returns all keys that a file may write in a mapping. If the mapping may be written as one secret, they
// include the keys of that secret.
func (f *field) writable() []*field {
	switch {
	case f.bare != nil:
		return slices.Concat(f.keys, cmp.Or(f.bare.elem, f.bare).keys)
	case f.short != nil:
		return slices.Concat(f.keys, f.short)
	}
	return f.keys
}

// offered returns the keys of a mapping that hints name, which are the short ones where both exist.
func (f *field) offered() []*field {
	nested := slices.DeleteFunc(slices.Clone(f.short), func(k *field) bool { return len(k.longPath) == 1 })
	return append(lists.Map(f.keys, f.preferred), nested...)
}

// alias returns the field that other programs give this name, or nil.
func (f *field) alias(name string) *field {
	plain := diag.PlainWord(name)
	for _, k := range f.offered() {
		if slices.ContainsFunc(k.aliases, func(a string) bool { return diag.PlainWord(a) == plain }) {
			return k
		}
	}
	return nil
}

// nestedAlias returns the path of the first key below f that other programs give this name, or "".
func (f *field) nestedAlias(name string, d tree.Dialect) (found string) {
	f.visit(d, "", func(path string, k *field) {
		if inner := k.alias(name); inner != nil && found == "" {
			found = path + k.spelled(d) + "." + inner.spelled(d)
		}
	})
	return found
}

// secret reports whether a value of the field is a secret, or holds some.
func (f *field) secret() bool {
	direct := func(k *field) bool { return k.sensitive || k.kind == secretKind }
	return direct(f) || f.kind == listKind && (direct(f.elem) || slices.ContainsFunc(f.elem.keys, direct))
}

// holdsSecret reports whether a value of the field may be a secret or contain one at any depth.
func (f *field) holdsSecret() bool {
	return f != nil && (f.secret() || f.elem.holdsSecret() || slices.ContainsFunc(f.keys, (*field).holdsSecret))
}

// listElem returns the field of an element if f is or can be a list, else that of free values.
func (f *field) listElem() *field {
	if f.kind == anyKind {
		return f // which may be sensitive
	}
	for _, form := range []*field{f, f.other, f.several, f.bare} {
		if form != nil && form.kind == listKind {
			return form.elem
		}
	}
	return freeValue
}

// freeValue is the schema that accepts any value.
var freeValue = anything("")

// visit calls what for each key below f, with the path of its parent as files of the given language spell it.
func (f *field) visit(d tree.Dialect, path string, what func(path string, k *field)) {
	if f == nil || f.kind == secretKind {
		return
	}
	for _, k := range f.keys {
		what(path, k)
		if k.kind == freeMapKind {
			k.visit(d, path+k.spelled(d)+".NAME.", what)
		} else if k.compound().nodeKind() != tree.Scalar {
			k.visit(d, path+k.spelled(d)+".", what)
		}
	}
	for _, k := range f.short {
		what(path, k)
	}
	f.elem.visit(d, path, what)
	f.other.visit(d, path, what)
}

// spelled returns the field's name as a file of the given language spells it.
func (f *field) spelled(d tree.Dialect) string {
	if d == tree.HCL {
		return f.hclName
	}
	return f.name
}

// spelledAll returns the names of keys as a file of the given language spells them.
func spelledAll(keys []*field, d tree.Dialect) []string {
	return lists.Map(keys, func(k *field) string { return k.spelled(d) })
}

// keyNames returns the offered keys of a mapping as a file of the given language spells them.
func (f *field) keyNames(d tree.Dialect) []string { return spelledAll(f.offered(), d) }

// noun returns the field's type for messages.
func (f *field) noun() string {
	switch f.kind {
	case enumKind:
		return diag.OrList(f.enum)
	case eitherKind:
		return f.elem.noun() + " or " + f.other.noun()
	}
	if f.pairs || f.keyed {
		return "a mapping or a list"
	}
	if f.plain || f.bare != nil {
		return "a URL or a mapping"
	}
	if f.whole {
		return "a duration in whole seconds, such as 15 or 2m"
	}
	return kindNames[f.kind].message
}

func plural(list []string, one, many string) string {
	if len(list) == 1 {
		return one
	}
	return many
}

// spelledKey returns the key of a mapping that is written as name in the given language, or nil. It also finds short keys.
func (f *field) spelledKey(name string, d tree.Dialect) *field {
	matches := func(k *field) bool { return k.spelled(d) == name }
	if i := slices.IndexFunc(f.keys, matches); i >= 0 { // This common case needs no allocation.
		return f.keys[i]
	}
	all := f.writable()
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i]
	}
	return nil
}
