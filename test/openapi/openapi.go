// Package openapi checks responses of the HTTP API against its description, for tests.
package openapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// Description is the description of the API.
type Description struct{ doc map[string]any }

// Load reads the description from a file.
func Load(file string) (*Description, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	d := &Description{}
	return d, yaml.Unmarshal(text, &d.doc)
}

// at returns the value at a path of keys, or nil.
func at(v any, keys ...string) any {
	for _, key := range keys {
		m, _ := v.(map[string]any)
		v = m[key]
	}
	return v
}

// resolve follows a reference.
func (d *Description) resolve(v any) any {
	for {
		ref, ok := at(v, "$ref").(string)
		if !ok {
			return v
		}
		v = at(d.doc, strings.Split(strings.TrimPrefix(ref, "#/"), "/")...)
	}
}

// Operation is one method of one path.
type Operation struct {
	Method, Path string
	spec         any
}

func (o Operation) String() string { return o.Method + " " + o.Path }

// Statuses lists the statuses that are described.
func (o Operation) Statuses() []string {
	responses, _ := at(o.spec, "responses").(map[string]any)
	return slices.Sorted(maps.Keys(responses))
}

// Public reports whether the operation needs no token.
func (o Operation) Public() bool { return at(o.spec, "security") != nil }

// Admin reports whether the description says that the operation needs the scope admin.
func (o Operation) Admin() bool {
	text, _ := at(o.spec, "description").(string)
	return strings.Contains(text, "scope admin")
}

// Operations lists every operation.
func (d *Description) Operations() []Operation {
	var list []Operation
	paths, _ := at(d.doc, "paths").(map[string]any)
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		item, _ := paths[path].(map[string]any)
		for _, method := range []string{"get", "post", "put", "delete", "patch"} {
			if spec, ok := item[method]; ok {
				list = append(list, Operation{strings.ToUpper(method), path, spec})
			}
		}
	}
	return list
}

// Find returns the Operation of a request, nil if it is none.
func (d *Description) Find(method, escaped string) *Operation {
	if method == http.MethodHead {
		method = http.MethodGet
	}
	for _, op := range d.Operations() {
		if op.Method == method && matches(op.Path, escaped) {
			return &op
		}
	}
	return nil
}

// matches compares an escaped path with one that has {parameters}.
func matches(pattern, escaped string) bool {
	return slices.EqualFunc(strings.Split(pattern, "/"), strings.Split(escaped, "/"), func(want, got string) bool {
		text, err := url.PathUnescape(got)
		return err == nil && (text == want || text != "" && strings.HasPrefix(want, "{"))
	})
}

// Check reports how a response differs from what is described.
func (d *Description) Check(method, escaped string, status int, header http.Header, body []byte) error {
	op := d.Find(method, escaped)
	if status == http.StatusNotModified {
		if op == nil || at(op.spec, "responses", "304") == nil || len(body) > 0 {
			return fmt.Errorf("status %d is not described, or has a body", status)
		}
		return nil
	}
	media, _, err := mime.ParseMediaType(header.Get("Content-Type"))
	if err != nil {
		return fmt.Errorf("content type %q: %w", header.Get("Content-Type"), err)
	}
	if op == nil {
		switch status {
		case http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusUnauthorized, http.StatusForbidden, http.StatusMisdirectedRequest:
			return nil // no such route
		}
		return fmt.Errorf("status %d of a path that is not described", status)
	}
	response := d.resolve(at(op.spec, "responses", fmt.Sprint(status)))
	if response == nil {
		return fmt.Errorf("status %d is not described", status)
	}
	content := at(response, "content", media)
	if content == nil {
		return fmt.Errorf("status %d: the media type %s is not described", status, media)
	}
	schema := at(content, "schema")
	switch media {
	case "application/json":
		return d.checkJSON(schema, body)
	case "text/event-stream":
		for line := range bytes.Lines(body) {
			if data, ok := bytes.CutPrefix(line, []byte("data: ")); ok {
				err = cmp.Or(err, d.checkJSON(schema, data))
			}
		}
		return err
	}
	return d.conforms(schema, string(body), "body")
}

func (d *Description) checkJSON(schema any, body []byte) error {
	if slices.ContainsFunc(body, func(b byte) bool { return b >= utf8.RuneSelf }) {
		return fmt.Errorf("not plain ASCII: %s", body)
	}
	var v any
	if err := json.Unmarshal(body, &v); err != nil {
		return fmt.Errorf("%w in %s", err, body)
	}
	return d.conforms(schema, v, "body")
}

// conforms reports where a value does not follow a schema.
func (d *Description) conforms(schema, v any, where string) error {
	s, ok := d.resolve(schema).(map[string]any)
	if !ok {
		return fmt.Errorf("%s: no schema", where)
	}
	// As in JSON Schema, a keyword applies only to values of its type.
	text, isText := v.(string)
	n, isNumber := v.(float64)
	list, isList := v.([]any)
	object, isObject := v.(map[string]any)
	var errs []error
	for keyword, want := range s {
		valid := true
		switch keyword {
		case "type":
			valid = hasType(v, want)
		case "const":
			valid = v == want
		case "enum":
			valid = slices.Contains(want.([]any), v)
		case "pattern":
			valid = !isText || compile(want.(string)).MatchString(text)
		case "minLength", "maxLength":
			valid = !isText || within(keyword, want, float64(utf8.RuneCountInString(text)))
		case "minimum", "maximum":
			valid = !isNumber || within(keyword, want, n)
		case "minItems", "maxItems":
			valid = !isList || within(keyword, want, float64(len(list)))
		case "required":
			valid = !isObject || !slices.ContainsFunc(want.([]any), func(key any) bool { _, has := object[key.(string)]; return !has })
		case "anyOf", "oneOf":
			errs = append(errs, d.conformsToSome(keyword, want.([]any), v, where))
		case "items":
			for i, item := range list {
				errs = append(errs, d.conforms(want, item, fmt.Sprintf("%s[%d]", where, i)))
			}
		case "properties", "additionalProperties", "description", "default", "format":
		default:
			return fmt.Errorf("%s: the keyword %s is not known here", where, keyword)
		}
		if !valid {
			return fmt.Errorf("%s: %.200q violates %s %v", where, fmt.Sprint(v), keyword, want)
		}
	}
	for key, value := range object {
		switch inner := cmp.Or(at(s, "properties", key), s["additionalProperties"]); inner {
		case nil, true:
		case false:
			return fmt.Errorf("%s: %s is not described", where, key)
		default:
			errs = append(errs, d.conforms(inner, value, where+"."+key))
		}
	}
	return cmp.Or(errs...)
}

// conformsToSome checks the keyword anyOf or oneOf.
func (d *Description) conformsToSome(keyword string, schemas []any, v any, where string) error {
	var failures []error
	for _, schema := range schemas {
		if err := d.conforms(schema, v, where); err != nil {
			failures = append(failures, err)
		}
	}
	if matching := len(schemas) - len(failures); matching == 0 || keyword == "oneOf" && matching > 1 {
		return fmt.Errorf("%s: %d of %s match: %v", where, matching, keyword, failures)
	}
	return nil
}

// within compares n with the limit of a keyword that begins with min or max.
func within(keyword string, limit any, n float64) bool {
	if whole, ok := limit.(int); ok {
		limit = float64(whole)
	}
	if strings.HasPrefix(keyword, "min") {
		return n >= limit.(float64)
	}
	return n <= limit.(float64)
}

// hasType reports whether a value has a type, or one of a list of types.
func hasType(v, kind any) bool {
	if kinds, ok := kind.([]any); ok {
		return slices.ContainsFunc(kinds, func(kind any) bool { return hasType(v, kind) })
	}
	switch v := v.(type) {
	case nil:
		return kind == "null"
	case bool:
		return kind == "boolean"
	case string:
		return kind == "string"
	case float64:
		return kind == "number" || kind == "integer" && v == float64(int64(v))
	case []any:
		return kind == "array"
	case map[string]any:
		return kind == "object"
	}
	return false
}

// patterns caches compiled regular expressions by their text.
var patterns sync.Map

func compile(pattern string) *regexp.Regexp {
	re, ok := patterns.Load(pattern)
	if !ok {
		re, _ = patterns.LoadOrStore(pattern, regexp.MustCompile(pattern))
	}
	return re.(*regexp.Regexp)
}
