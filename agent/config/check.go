package config

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// checker compares a tree with the schema: keys, types, and what must be there.
// Ranges and everything that needs more than one key are checked on the merged
// values later.
type checker struct {
	out  *collector
	src  *source
	path []step
}

func (c *checker) fail(at pos, message, hint string) {
	c.out.add(at, Diagnostic{Severity: Error, Key: pathString(c.path), Message: message, Hint: hint})
}

// name returns the last key of the path as the file spells it, for messages.
func (c *checker) name(f *field) string {
	if f.name != "" {
		return f.spelled(c.src.dialect)
	}
	entry := ""
	if last := len(c.path) - 1; last >= 0 && c.path[last].index >= 0 {
		entry = "entry " + strconv.Itoa(c.path[last].index+1) + " of "
	}
	for i := len(c.path) - 1; i >= 0; i-- {
		if c.path[i].index < 0 {
			return entry + c.src.spell(c.path[i].key)
		}
	}
	return "the file"
}

// check reports whether a value (and all below it) has the right form.
func (c *checker) check(n *node, f *field) bool {
	if n.bad {
		return false
	}
	switch f.kind {
	case anyKind:
		return true
	case mapKind, secretKind:
		return c.mapping(n, f)
	case freeMapKind:
		return c.freeMap(n, f)
	case listKind:
		return c.list(n, f)
	case eitherKind:
		if n.kind == list && f.several != nil {
			return c.list(n, f.several)
		}
		if n.kind == scalar && !(n.blank() && f.elem.kind != textKind) {
			return c.scalarOf(n, f, f.elem)
		}
		if n.kind != f.other.nodeKind() {
			c.mismatch(n, f)
			return false
		}
		return c.check(n, f.other)
	}
	return c.scalarOf(n, f, f)
}

// nodeKind is the kind of node that a field's value is.
func (f *field) nodeKind() kind {
	switch f.kind {
	case mapKind, freeMapKind, secretKind:
		return mapping
	case listKind:
		return list
	}
	return scalar
}

func (c *checker) mismatch(n *node, f *field) {
	got, hint := describe(n), ""
	// A text in place of a section may be a misspelt line of it, such as authToken:SECRET.
	hidden := f.secret() || n.kind == scalar && f.nodeKind() != scalar && f.holdsSecret()
	switch {
	case n.kind != scalar:
	case n.blank():
		got = "nothing"
		switch {
		case c.src.dialect != yamlDialect:
		case f.nodeKind() == mapping:
			hint = "remove the key, or write {} for an empty mapping; check the indentation of the lines below"
		case f.nodeKind() == list:
			hint = "remove the key, or write [] for an empty list; check the indentation of the lines below"
		}
	case !hidden:
		got = quote(n.text)
	}
	if f.kind == secretKind && n.kind == scalar {
		hint = "set value, " + c.src.spell("fromFile") + " or " + c.src.spell("fromEnvVar") + " below this key"
	}
	if hint == "" {
		hint = c.instead(n, f)
	}
	d := Diagnostic{Severity: Error, Key: pathString(c.path), Message: c.name(f) + " must be " + f.noun() + ", not " + got, Hint: hint}
	if hidden && !n.blank() {
		d.sealed = n.column
	}
	c.out.add(n.pos, d)
}

// instead returns a hint for a value of the wrong form: how to write what it probably means.
func (c *checker) instead(n *node, f *field) string {
	inYAML := c.src.dialect == yamlDialect
	switch {
	case n.kind == scalar && f.kind == mapKind && len(f.keys) == 1 && !f.holdsSecret():
		return "write " + f.keys[0].spelled(c.src.dialect) + ": " + quote(n.text)
	case n.kind == scalar && f.kind == mapKind && len(f.keys) <= 8:
		return "valid keys: " + andList(f.keyNames(c.src.dialect))
	case n.kind == scalar && f.kind == listKind && f.elem.kind == textKind && !f.sealed && !f.elem.sealed:
		return "write [" + quote(n.text) + "]"
	case n.kind == mapping && f.kind == listKind && inYAML && f.pairs:
		return "write each variable as - {key: NAME, value: TEXT}"
	case n.kind == mapping && f.kind == listKind && inYAML && f.label != "":
		return "begin each entry with a dash: - " + f.label + ": ..."
	case n.kind == scalar && f.seconds:
		if d, err := time.ParseDuration(n.text); err == nil {
			return "write the seconds without a unit: " + strconv.FormatFloat(d.Seconds(), 'f', -1, 64)
		}
	}
	return ""
}

// scalarOf checks a scalar against kind; f is the key that is named in messages.
func (c *checker) scalarOf(n *node, f, kind *field) bool {
	ok := n.kind == scalar
	hint := ""
	if ok {
		switch kind.kind {
		case boolKind:
			_, ok = parseBool(n.text)
		case intKind:
			_, ok = parseInt(n.text)
		case floatKind:
			_, ok = parseFloat(n.text)
			ok = ok || n.text == "null" && f.fallback == nil && !f.required // as if it was absent
		case enumKind:
			if slices.Contains(kind.enum, n.text) {
				return true
			}
			ok = false
			if hint = didYouMean(n.text, kind.enum, ""); hint == "" && f.name == "backend" {
				hint = insteadOf["cluster."+n.text]
			}
		case identityKind:
			ok = n.text != ""
		}
	}
	if !ok {
		if hint != "" {
			c.fail(n.pos, c.name(f)+" must be "+f.noun()+", not "+quote(n.text), hint)
		} else {
			c.mismatch(n, f)
		}
	}
	return ok
}

func (c *checker) list(n *node, f *field) bool {
	if n.kind != list {
		c.mismatch(n, f)
		return false
	}
	ok := true
	for i, item := range n.items {
		c.path = append(c.path, step{index: i})
		ok = c.check(item, f.elem) && ok
		c.path = c.path[:len(c.path)-1]
	}
	return ok
}

func (c *checker) freeMap(n *node, f *field) bool {
	if n.kind != mapping {
		c.mismatch(n, f)
		return false
	}
	ok := true
	for i := range n.entries {
		e := &n.entries[i]
		if e.value.kind != scalar {
			d := Diagnostic{Severity: Error, Key: pathString(c.path), hidden: f.sealed}
			if f.sealed { // a secret may stand in the place of the key
				d.Message = c.name(f) + ": this value must be a string"
			} else {
				d.Message = c.name(f) + ": the value of " + quote(e.key) + " must be " + cmp.Or(f.elem, freeValue).noun()
			}
			c.out.add(e.value.pos, d)
			ok = false
		} else if c.src.public && f.sealed && secretName().MatchString(e.key) {
			c.src.secretAt = e.value.pos
		}
	}
	return ok
}

func (c *checker) mapping(n *node, f *field) bool {
	if n.kind != mapping {
		c.mismatch(n, f)
		return false
	}
	ok := true
	for i := range n.entries {
		e := &n.entries[i]
		k := f.key(e.key)
		c.path = append(c.path, step{key: e.key, index: -1})
		if k == nil {
			c.unknown(e, f)
			ok = false
		} else {
			ok = c.check(e.value, k) && ok
		}
		c.path = c.path[:len(c.path)-1]
	}
	var missing []string
	for _, k := range f.keys {
		if k.required && n.get(k.name) == nil && (k.instead == "" || n.get(k.instead) == nil) {
			missing = append(missing, strconv.Quote(k.spelled(c.src.dialect)))
		}
	}
	if len(missing) > 0 {
		what := c.name(f)
		if f == jobKeys {
			what = "this job"
		}
		noun := "key "
		if len(missing) > 1 {
			noun = "keys "
		}
		c.fail(n.pos, what+" is missing the "+noun+andList(missing), "")
		ok = false
	}
	if f.kind == secretKind {
		ok = c.oneSource(n, f) && ok
	}
	if v := n.get("value"); c.src.public && v != nil && !v.blank() && f.key("value") != nil && (f.key("key") == nil || secretName().MatchString(textOr(n.get("key"), ""))) {
		c.src.secretAt = v.pos
	}
	return ok
}

// oneSource makes sure that a secret comes from one place.
func (c *checker) oneSource(n *node, f *field) bool {
	var given []string
	at := n.pos
	for i := range n.entries {
		e := &n.entries[i]
		if isSecretSource(e.key) && e.value.kind == scalar && e.value.text != "" {
			given = append(given, c.src.spell(e.key))
			at = e.pos
		}
	}
	if len(given) > 1 {
		c.fail(at, c.name(f)+" has more than one source: "+andList(given), "keep one of them")
		return false
	}
	return true
}

func isSecretSource(key string) bool {
	return key == "value" || key == "fromFile" || key == "fromEnvVar"
}

// unknown reports a key that the schema does not have at this place.
func (c *checker) unknown(e *entry, f *field) {
	d := c.src.dialect
	names := f.keyNames(d)
	meant := f.alias(e.key)
	if near := nearest(e.key, names); meant == nil && near != "" {
		meant = f.keys[slices.Index(names, near)]
	}
	places := whereKey(e.key, d)
	hint, guided := insteadOfKey(c.path), true // guided: the key is known from somewhere
	switch {
	case hint != "":
	case meant != nil:
		hint = "did you mean " + meant.spelled(d) + "?"
	case f == fileKeys && jobKeys.key(e.key) != nil:
		hint = "this key belongs to a job: indent it to the same level as the job's name"
	case len(places) > 0:
		// jobs and defaults have the same keys: name the place nearest by path.
		place := places[0]
		if i := slices.IndexFunc(places, func(p string) bool { return strings.HasPrefix(p, "jobs.") }); i >= 0 && strings.HasPrefix(pathString(c.path), "jobs[") {
			place = strings.TrimPrefix(places[i], "jobs.")
		}
		hint = "this key belongs to " + place
	default:
		guided = false
		if len(names) <= 12 {
			hint = "known keys: " + strings.Join(names, ", ")
		}
	}
	where := ""
	if len(c.path) > 1 {
		c.path = c.path[:len(c.path)-1]
		where = " in " + c.name(f)
		if f == jobKeys {
			where = " in a job"
		}
		c.path = append(c.path, step{key: e.key, index: -1})
	}
	problem := Diagnostic{Severity: Error, Key: pathString(c.path), Message: "unknown key " + quote(e.key) + where, Hint: hint}
	takesSecret := slices.ContainsFunc(f.keys, func(k *field) bool { return k.sealed })
	if !plainKey(e.key) || takesSecret && !guided || e.value.blank() && c.src.belowSecret(int(e.pos.line)) {
		// The key is probably a misplaced value, which may be a secret.
		problem.Key, problem.Message, problem.sealed = pathString(c.path[:len(c.path)-1]), "invalid key"+where, e.pos.column
	} else if unknown := meant == nil && len(places) == 0; (unknown || meant != nil && meant.secret()) && !neverSecret(e.value) {
		problem.sealed = c.src.afterKey(e.pos) // it may be a secret
	}
	c.out.add(e.pos, problem)
}

// plainKey reports whether text looks like a key, right or wrong. The equivalent regular
// expression would take 1.4 MB of every agent's memory.
func plainKey(text string) bool {
	for i, r := range text {
		if r != '_' && !unicode.IsLetter(r) && (i == 0 || r != '.' && r != '-' && !unicode.IsNumber(r)) {
			return false
		}
	}
	return text != "" && utf8.RuneCountInString(text) <= 64
}

// neverSecret reports whether a value cannot be a secret: a boolean, a short number or an empty
// collection.
func neverSecret(n *node) bool {
	if n.kind != scalar {
		return len(n.entries)+len(n.items) == 0
	}
	_, isBool := parseBool(n.text)
	_, isNumber := parseFloat(n.text)
	return isBool || isNumber && len(n.text) < 8
}
