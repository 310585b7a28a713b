package config

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/sensitive"
)

// checker validates a tree against the schema: keys, types and required keys. Ranges and rules that
// involve several keys are checked later, on the merged values.
type checker struct {
	out  *collector
	src  *tree.Source
	path []step // from the root of the file to the current value
}

// step is a key or, if entry is not 0, a list element.
type step struct {
	key   string
	entry int // from 1
}

// pathString renders a path: jobs[0].onFailure.retry.
func pathString(path []step) (text string) {
	for _, s := range path {
		if s.entry > 0 {
			text += "[" + strconv.Itoa(s.entry-1) + "]"
		} else {
			text += "." + s.key
		}
	}
	return strings.TrimPrefix(text, ".")
}

// at returns the checker of a child value. It is valid until the next call.
func (c checker) at(steps ...step) checker {
	c.path = append(c.path, steps...)
	return c
}

func (c checker) fail(at tree.Pos, message, hint string) {
	c.out.Add(at, Diagnostic{Severity: Error, Key: pathString(c.path), Message: message, Hint: hint})
}

// name returns the last key of the path as the file spells it, for messages.
func (c checker) name(f *field) string {
	if f.name != "" {
		return f.spelled(c.src.Dialect)
	}
	entry := ""
	for _, s := range slices.Backward(c.path) {
		if s.entry == 0 {
			return entry + c.src.Spell(s.key)
		}
		entry = "entry " + strconv.Itoa(s.entry) + " of "
	}
	return "the file"
}

// check reports whether a value and its children have the right form.
func (c checker) check(n *tree.Node, f *field) bool {
	form := f.compound()
	switch {
	case n.Bad || n.Repeated || f.kind == anyKind:
		return !n.Bad
	case f.several != nil && n.Kind == tree.List:
		form = f.several
	case f.kind == eitherKind && n.Kind == tree.Scalar:
		form = f.elem
	}
	if since := cmp.Or(form.since, f.since); since != "" {
		c.out.noteSetting(c.name(f), n.Pos, since)
	}
	if n.ShortValue {
		c.out.noteSetting("the short form of "+c.name(f), n.Pos, shortFormsSince)
	}
	if f.pairs {
		c.notePathReference(n)
	}
	switch {
	case n.ShortValue && f.bare != nil:
		unnamed := *f.bare // Messages name the key that is in the file.
		unnamed.name = ""
		return c.check(n.Entries[0].Value, &unnamed)
	case n.Kind != form.nodeKind() || !form.accepts(n.Text):
		c.mismatch(n, f)
		return false
	case form.kind == freeMapKind:
		return c.freeMap(n, form)
	case n.Kind == tree.Mapping:
		return c.mapping(n, form)
	}
	ok := true
	for i, item := range n.Items {
		ok = c.at(step{entry: i + 1}).check(item, form.elem) && ok
	}
	return ok
}

// accepts reports whether the text of a node is valid for the field's type.
func (f *field) accepts(text string) bool {
	ok := true
	switch f.kind {
	case boolKind:
		_, ok = parseBool(text)
	case intKind:
		_, ok = parseInt(text)
	case floatKind:
		_, ok = parseFloat(text)
		ok = ok || f.nullable() && text == "null"
	case durationKind:
		_, ok = f.seconds(text)
		ok = ok || f.nullable() && text == "null"
	case enumKind:
		ok = slices.Contains(f.enum, text)
	case identityKind:
		ok = text != ""
	}
	return ok
}

// nullable reports whether a number may be null, which is as if it was absent.
func (f *field) nullable() bool { return f.fallback == nil && !f.required && f.name != "" }

// nodeKind returns the kind of node that the field expects.
func (f *field) nodeKind() tree.Kind {
	switch f.kind {
	case mapKind, freeMapKind, secretKind:
		return tree.Mapping
	case listKind:
		return tree.List
	}
	return tree.Scalar
}

func (c checker) mismatch(n *tree.Node, f *field) {
	d := Diagnostic{Severity: Error, Key: pathString(c.path), Hint: c.mismatchHint(n, f)}
	if f.pairs && n.Kind == tree.Mapping { // listed has converted all other mappings
		c.fail(n.Pos, c.name(f)+" has the keys of a list entry, but is not a list", "write each variable as NAME: TEXT, or as - {key: NAME, value: TEXT}")
		return
	}
	got := describeOrNothing(n)
	if n.Kind == tree.Scalar && !n.Blank() && f.showsValue() {
		got = diag.Quote(n.Text)
	}
	d.Message = c.name(f) + " must be " + f.noun() + ", not " + got
	c.out.Add(n.Pos, d)
}

func describeOrNothing(n *tree.Node) string {
	if n.Blank() {
		return "nothing"
	}
	return describe(n)
}

// mismatchHint suggests how to write what a value of the wrong form probably means.
func (c checker) mismatchHint(n *tree.Node, f *field) string {
	inYAML := c.src.Dialect == tree.YAML
	switch {
	case n.Kind == tree.Mapping && inYAML && f.label != "":
		return "begin each entry with a dash: - " + f.label + ": ..."
	case f.name == "forEach" && inYAML:
		return "name the variable that receives the values: forEach: {NAME: [a, b]}"
	case f.name == "forEach":
		return `name the variable that receives the values: for_each = { NAME = ["a", "b"] }`
	case n.Kind != tree.Scalar:
	case f.kind == secretKind:
		return "set value, " + c.src.Spell("fromFile") + " or " + c.src.Spell("fromEnvVar") + " below this key"
	case n.Blank() && inYAML && f.nodeKind() == tree.Mapping:
		return "remove the key, or write {} for an empty mapping; check the indentation of the lines below"
	case n.Blank() && inYAML && f.kind == listKind:
		return "remove the key, or write [] for an empty list; check the indentation of the lines below"
	case f.name == "backend":
		return diag.DidYouMean(n.Text, f.enum, migrationHints["cluster."+n.Text])
	case f.pairs && inYAML:
		return "write each variable as NAME: TEXT"
	case f.kind == enumKind:
		return cmp.Or(foreignValueHint(f, n.Text), diag.DidYouMean(n.Text, f.enum, ""))
	case f == reportKeys:
		return "for a URL, write notify in place of report"
	case f.kind == mapKind && len(f.keys) == 1 && !f.holdsSecret():
		return "write " + f.keys[0].spelled(c.src.Dialect) + ": " + diag.Quote(n.Text)
	case f.kind == mapKind && len(f.keys) <= 8:
		return "valid keys: " + diag.AndList(f.keyNames(c.src.Dialect))
	case f.kind == listKind && f.elem.kind == textKind && !f.secret():
		return "write a list in brackets, such as [a, b], and quote entries that contain a comma"
	case f.kind == durationKind && !f.whole:
		return "write seconds, or numbers with the units ms, s, m, h, d and w, without spaces"
	}
	return ""
}

func (c checker) freeMap(n *tree.Node, f *field) bool {
	ok := f.maxEntries == 0 || len(n.Entries) <= f.maxEntries
	if !ok {
		c.fail(n.Entries[f.maxEntries].Pos, c.name(f)+" can have at most "+strconv.Itoa(f.maxEntries)+" entries", "remove some of them")
		n.Entries = n.Entries[:f.maxEntries] // The rest would be copied for each job that inherits it.
	}
	for _, e := range n.Entries {
		if f.elem != nil && (e.Value.Kind == tree.Mapping || f.elem.kind == listKind) {
			ok = c.at(step{key: e.Key}).check(e.Value, f.elem) && ok
		} else if e.Value.Kind != tree.Scalar {
			d := Diagnostic{Severity: Error, Key: pathString(c.path), HideLine: f.sensitive}
			if f.sensitive { // a secret may be written as the key
				d.Message = c.name(f) + ": this value must be a string"
			} else {
				d.Message = c.name(f) + ": the value of " + diag.Quote(e.Key) + " must be " + cmp.Or(f.elem, freeValue).noun()
			}
			c.out.Add(e.Value.Pos, d)
			ok = false
		} else if infoOf(c.src).public && f.sensitive && sensitive.ClearHeader(e.Key) {
			infoOf(c.src).secretAt = e.Value.Pos
		}
	}
	return ok
}

func (c checker) mapping(n *tree.Node, f *field) bool {
	ok := true
	for _, e := range n.Entries {
		if k := f.writtenKey(e.Key); k == nil {
			c.unknown(e, f)
			ok = false
		} else {
			ok = c.at(step{key: e.Key}).check(e.Value, k) && ok
		}
	}
	isSet := func(key string) bool { return n.Get(key) != nil }
	var missing []string
	for _, k := range f.keys {
		if k.required && !isSet(k.name) && !slices.ContainsFunc(k.instead, isSet) {
			missing = append(missing, strconv.Quote(k.spelled(c.src.Dialect)))
		}
	}
	if len(missing) > 0 {
		what := c.name(f)
		if f == jobKeys {
			what = "this job"
		}
		c.fail(n.Pos, what+" is missing the "+plural(missing, "key ", "keys ")+diag.AndList(missing), "")
		ok = false
	}
	if f.kind == secretKind {
		if sources, last := secretSources(n); len(sources) > 1 {
			c.fail(last, c.name(f)+" has more than one source: "+diag.AndList(sources), "keep one of them")
			ok = false
		}
	}
	if v := literalSecret(n, f); v != nil && infoOf(c.src).public {
		infoOf(c.src).secretAt = v.Pos
	}
	return ok
}

// unknown reports a key that the schema does not have at this place.
func (c checker) unknown(e tree.Entry, f *field) {
	d, path := c.src.Dialect, c.at(step{key: e.Key}).path
	takesSecret := slices.ContainsFunc(f.keys, func(k *field) bool { return k.sensitive })
	var meant *field
	var names, places []string
	var nested, foreign string
	inJob := f == jobKeys || f == fileKeys.key("defaults")
	if takesSecret || !c.out.DropsErrors() { // near a secret, the message depends on the hint
		meant, names, places = f.alias(e.Key), spelledAll(f.writable(), d), keyPaths(e.Key, d)
		nested = f.nestedAlias(e.Key, d)
		if inJob {
			foreign, places = foreignKeyHint(e.Key, c.src), placesForJob(e.Key, places)
		}
	}
	if near := nearestKey(e.Key, names); meant == nil && near != "" {
		meant = f.preferred(f.spelledKey(near, d))
	}
	isJobKey := jobKeys.spelledKey(c.src.Spell(e.Key), d) != nil
	hint, guided := migrationHint(path), true // guided: there is a specific hint
	switch {
	case hint != "":
	case inJob && isJobKey && f != jobKeys:
		hint = "jobs cannot inherit this key: set it in each job"
	case foreign != "":
		hint = foreign
	case f == overrideKeys && isJobKey:
		hint = "an override can set only " + diag.AndList(overridableKeys.keyNames(d)) + "; for other keys, move the entry to a YAML or HCL file"
	case meant != nil:
		hint = "did you mean " + meant.spelled(d) + "?"
	case f == fileKeys && fileKeys.key("defaults").writtenKey(e.Key) != nil:
		hint = "this key belongs to a job, or to defaults for all jobs of the file"
	case f == fileKeys && isJobKey:
		hint = "this key belongs to a job: indent it to the same level as the job's other keys"
	case f == fileKeys && reportKeys.key(e.Key) != nil:
		hint = "this key belongs to notify." + e.Key
	case len(places) > 0:
		hint = c.placeHint(places)
	case nested != "":
		hint = "did you mean " + nested + "?"
	default:
		guided = false
		if known := f.keyNames(d); len(known) <= 12 {
			hint = "known keys: " + strings.Join(known, ", ")
		}
	}
	where := ""
	if f == jobKeys {
		where = " in a job"
	} else if len(c.path) > 0 {
		where = " in " + c.name(f)
	}
	problem := Diagnostic{Severity: Error, Key: pathString(path), Message: "unknown key " + diag.Quote(e.Key) + where, Hint: hint}
	if !diag.PlainKey(e.Key) || takesSecret && (!guided || e.Value.Blank()) {
		// The key is probably a misplaced value, which may be a secret.
		problem.Key, problem.Message = pathString(c.path), "invalid key"+where
	}
	c.out.Add(e.Pos, problem)
}

// placeHint says where a misplaced key belongs. It chooses the path among places that shares the most leading keys with
// the current path. Inside a job, the path is relative to the job.
func (c checker) placeHint(places []string) string {
	best, prefix := places[0], ""
	for _, s := range c.path {
		if s.entry > 0 {
			continue
		}
		prefix += c.src.Spell(s.key) + "."
		if i := slices.IndexFunc(places, func(place string) bool { return strings.HasPrefix(place, prefix) }); i >= 0 {
			best = places[i]
		}
	}
	if !strings.Contains(best, ".") {
		return "this key belongs at the top level of the file"
	}
	if strings.HasPrefix(prefix, "jobs.") {
		best = strings.TrimPrefix(best, "jobs.")
	}
	if !strings.Contains(best, ".") {
		return "this key belongs at the same level as the job's command"
	}
	return "this key belongs to " + withNotify(best)
}
