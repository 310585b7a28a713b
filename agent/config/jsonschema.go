package config

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/lists"
)

// jsonObject is a part of a JSON Schema.
type jsonObject = map[string]any

// Patterns of the strings that stand for other types. JSON Schema has no flag to ignore case.
const (
	boolPattern     = `^([Yy]([Ee][Ss])?|[Nn][Oo]?|[Oo]([Nn]|[Ff][Ff])|[Tt][Rr][Uu][Ee]|[Ff][Aa][Ll][Ss][Ee]|[01])$`
	intPattern      = `^[-+]?[0-9][0-9_]*$`
	floatPattern    = `^[-+]?([0-9_.]+([eE][-+]?[0-9_]+)?|[Ii][Nn][Ff]([Ii][Nn][Ii][Tt][Yy])?)$`
	durationPattern = `^([0-9.]+(ns|us|µs|ms|s|m|h|d|w))+$`
	variablePattern = `\$\{[A-Za-z_][A-Za-z0-9_]*\}`
)

// JSONSchema describes a YAML file for editors, in draft 7 of JSON Schema. It covers keys, types, ranges and
// required keys. Load also checks the rules that involve several keys.
func JSONSchema() map[string]any {
	w := schemaWriter{definitions: jsonObject{}}
	root := w.mapping(fileKeys)
	root["$schema"], root["title"] = "http://json-schema.org/draft-07/schema#", "yacron2 configuration"
	root["type"] = []string{"object", "null"} // a file may have only comments
	root["patternProperties"] = jsonObject{"^x-": jsonObject{"description": "a place for YAML anchors"}}
	root["definitions"] = w.definitions

	// Keys of the successor, which Load translates.
	asJob := func(own *field, more ...*field) *field {
		keys := slices.Concat(own.keys, more)
		for _, k := range jobKeys.without("name", "command", "schedule").keys {
			if !slices.ContainsFunc(keys, func(other *field) bool { return other.name == k.name }) {
				keys = append(keys, k)
			}
		}
		return object("", keys...)
	}
	task := asJob(taskKeys, enum("type", "task", "command", "sensor", "approval"), anything("command"), anything("schedule"))
	dag := asJob(dagKeys.without("tasks"), listOf("tasks", task).need(), anything("schedule"))
	properties := root["properties"].(jsonObject)
	properties["dags"], properties["state"] = w.value(listOf("", dag)), w.value(stateKeys)
	properties["web"].(jsonObject)["properties"].(jsonObject)["authTokens"] = jsonObject{"type": "array"}
	return root
}

type schemaWriter struct {
	definitions jsonObject
	expands     bool // ${NAME} is replaced here, so it may stand for any scalar
}

// key describes a key. Those of jobs and reports occur in several places, and become definitions.
func (w schemaWriter) key(k *field) jsonObject {
	name := ""
	switch {
	case k == reportKeys:
		name, w.expands = k.name, false
	case k.long == reportKeys:
		name, w.expands = k.name, false
	case k == jobKeys.key(k.name):
		name = "job." + k.name
	case k == webKeys, k == clusterKeys:
		w.expands = true
	}
	if name == "" || w.definitions[name] == nil {
		s := w.value(k)
		if k.page.About != "" {
			s["description"] = summary(k)
		}
		if k.shownDefault() != nil {
			s["default"] = typed(k, *k.fallback)
		}
		if name == "" {
			return s
		}
		w.definitions[name] = s
	}
	return jsonObject{"$ref": "#/definitions/" + name}
}

func (w schemaWriter) mapping(f *field) jsonObject {
	properties, s := jsonObject{}, jsonObject{"type": "object", "additionalProperties": false}
	var required []string
	var alternatives []jsonObject
	for _, k := range slices.Concat(f.keys, f.short) {
		switch properties[k.name] = w.key(k); {
		case k.required && k.instead != nil:
			requiring := func(key string) jsonObject { return jsonObject{"required": []string{key}} }
			alternatives = append(alternatives, anyOf(lists.Map(append([]string{k.name}, k.instead...), requiring)...))
		case k.required:
			required = append(required, k.name)
		}
	}
	if f.key("nice") != nil {
		properties["priority"] = jsonObject{"enum": slices.Sorted(maps.Keys(niceOfPriority)), "description": "another way to set nice"}
	}
	if s["properties"] = properties; required != nil {
		s["required"] = required
	}
	if alternatives != nil {
		s["allOf"] = alternatives
	}
	return s
}

func (w schemaWriter) value(f *field) jsonObject {
	switch f.kind {
	case anyKind:
		return jsonObject{}
	case mapKind, secretKind:
		if f.bare != nil {
			return anyOf(w.mapping(f), w.value(f.bare))
		}
		if f.plain {
			return anyOf(w.mapping(f), jsonObject{"type": "string"})
		}
		return w.mapping(f)
	case freeMapKind:
		return jsonObject{"type": "object", "additionalProperties": w.value(cmp.Or(f.elem, text("")))}
	case eitherKind:
		if f.several != nil {
			return anyOf(w.value(f.elem), w.value(f.other), w.list(f.several))
		}
		if f.other.kind == listKind {
			return anyOf(w.value(f.elem), w.list(f.other))
		}
		return anyOf(w.value(f.elem), w.value(f.other))
	case listKind:
		if f.pairs {
			return anyOf(w.list(f), w.variables(f))
		}
		if f.keyed {
			return anyOf(w.list(f), jsonObject{"type": "object", "additionalProperties": w.value(f.elem.without(f.label))})
		}
		if f.takesScalar() || f.listsSecrets() {
			return anyOf(w.list(f), w.value(f.elem))
		}
		return w.list(f)
	case textKind: // YAML parsers give a type to what Load reads as text
		return jsonObject{"type": []string{"string", "number", "boolean", "null"}}
	case identityKind:
		return jsonObject{"type": []string{"string", "integer"}}
	}
	if w.expands {
		return anyOf(scalarSchema(f), jsonObject{"type": "string", "pattern": variablePattern})
	}
	return scalarSchema(f)
}

func (w schemaWriter) list(f *field) jsonObject {
	return jsonObject{"type": "array", "items": w.value(f.elem)}
}

// variables describes the mapping that may be written for a list of keys and values.
func (w schemaWriter) variables(f *field) jsonObject {
	var sources []jsonObject
	for _, k := range f.elem.keys {
		if tree.IsSecretSource(k.name) {
			sources = append(sources, jsonObject{"required": []string{k.name}})
		}
	}
	withSource := w.mapping(f.elem.without("key"))
	withSource["anyOf"] = sources
	return jsonObject{
		"type":                 "object",
		"additionalProperties": anyOf(w.value(text("")), withSource),
		"not":                  jsonObject{"required": []string{"key"}, "anyOf": sources}, // see lacksDash
	}
}

func anyOf(forms ...jsonObject) jsonObject { return jsonObject{"anyOf": forms} }

// scalarSchema describes an enumeration, a boolean or a number.
func scalarSchema(f *field) jsonObject {
	types, pattern := []string{"number", "string"}, floatPattern
	switch f.kind {
	case enumKind:
		return jsonObject{"enum": f.enum}
	case boolKind:
		return jsonObject{"type": []string{"boolean", "string", "integer"}, "pattern": boolPattern, "minimum": 0, "maximum": 1}
	}
	if f.kind == intKind || f.whole {
		types[0], pattern = "integer", intPattern
	}
	if f.accepts("null") {
		types = append(types, "null")
	}
	if f.kind == durationKind {
		pattern += "|" + durationPattern
	}
	s := jsonObject{"type": types, "pattern": pattern}
	switch {
	case f.bounds.high == 0:
		return s
	case f.bounds.low == math.SmallestNonzeroFloat64:
		s["exclusiveMinimum"] = 0
	default:
		s["minimum"] = f.bounds.low
	}
	if !math.IsInf(f.bounds.high, 1) {
		s["maximum"] = f.bounds.high
	}
	return s
}

// typed converts a default to the JSON type of the field.
func typed(f *field, text string) any {
	if v, ok := parseBool(text); ok && f.kind == boolKind {
		return v
	}
	if v, ok := parseFloat(text); ok && f.kind != textKind {
		return v
	}
	return text
}

// pageLink matches a link to a page of the manual, which an editor cannot follow.
var pageLink = lazyregexp.New(`\[([^\]]*)\]\([^)]*\)`)

// summary returns what the reference says about the field, as plain text.
func summary(f *field) string {
	text := strings.TrimSuffix(f.page.About, ".")
	if f.page.Limits != "" {
		text += " (" + f.page.Limits + ")"
	}
	if f.page.Absent != "" {
		text += ". Default: " + f.page.Absent
	}
	return pageLink().ReplaceAllString(text, "$1")
}
