// Package openapi checks answers of the HTTP API against its description, for tests.
package openapi

import (
	"bytes"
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

// at returns what lies at a path of keys, nil if nothing does.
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
	want, got := strings.Split(pattern, "/"), strings.Split(escaped, "/")
	if len(want) != len(got) {
		return false
	}
	for i, segment := range want {
		text, err := url.PathUnescape(got[i])
		if err != nil || strings.HasPrefix(segment, "{") && text == "" || !strings.HasPrefix(segment, "{") && text != segment {
			return false
		}
	}
	return true
}

// Check reports how an answer differs from what is described.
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
	switch {
	case media == "application/json":
		return d.checkJSON(schema, body)
	case media == "text/event-stream":
		for _, event := range bytes.Split(body, []byte("\n\n")) {
			for line := range bytes.Lines(event) {
				if data, ok := bytes.CutPrefix(line, []byte("data: ")); ok {
					if err := d.checkJSON(schema, data); err != nil {
						return err
					}
				}
			}
		}
		return nil
	}
	return d.conforms(schema, string(body), "body")
}

func (d *Description) checkJSON(schema any, body []byte) error {
	for _, b := range body {
		if b >= utf8.RuneSelf {
			return fmt.Errorf("not plain ASCII: %s", body)
		}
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
	bad := func(format string, args ...any) error { return fmt.Errorf(where+": "+format, args...) }
	for keyword, want := range s {
		switch keyword {
		case "type":
			if !slices.ContainsFunc(listOf(want), func(kind any) bool { return isOf(kind, v) }) {
				return bad("%v is not of type %v", v, want)
			}
		case "const":
			if v != want {
				return bad("%v is not %v", v, want)
			}
		case "enum":
			if !slices.Contains(want.([]any), v) {
				return bad("%v is none of %v", v, want)
			}
		case "anyOf", "oneOf":
			matching := 0
			var errs []string
			for _, one := range want.([]any) {
				if err := d.conforms(one, v, where); err == nil {
					matching++
				} else {
					errs = append(errs, err.Error())
				}
			}
			if matching == 0 || keyword == "oneOf" && matching > 1 {
				return bad("%d of %s match: %s", matching, keyword, strings.Join(errs, "; "))
			}
		case "pattern", "minLength", "maxLength":
			if text, ok := v.(string); ok && !fits(keyword, want, text) {
				return bad("%.100q violates %s %v", text, keyword, want)
			}
		case "minimum", "maximum":
			if n, ok := v.(float64); ok && (keyword == "minimum" && n < number(want) || keyword == "maximum" && n > number(want)) {
				return bad("%v violates %s %v", n, keyword, want)
			}
		case "minItems", "maxItems":
			if list, ok := v.([]any); ok && (keyword == "minItems" && len(list) < want.(int) || keyword == "maxItems" && len(list) > want.(int)) {
				return bad("%d items violate %s %v", len(list), keyword, want)
			}
		case "items":
			list, _ := v.([]any)
			for i, item := range list {
				if err := d.conforms(want, item, fmt.Sprintf("%s[%d]", where, i)); err != nil {
					return err
				}
			}
		case "required":
			object, ok := v.(map[string]any)
			for _, key := range want.([]any) {
				if _, has := object[key.(string)]; ok && !has {
					return bad("%v is missing", key)
				}
			}
		case "properties", "additionalProperties":
			object, _ := v.(map[string]any)
			for key, value := range object {
				schema, known := at(s, "properties", key), at(s, "properties", key) != nil
				if !known {
					if schema = s["additionalProperties"]; schema == false {
						return bad("%s is not described", key)
					}
				}
				if _, ok := schema.(map[string]any); ok {
					if err := d.conforms(schema, value, where+"."+key); err != nil {
						return err
					}
				}
			}
		case "description", "default", "format":
		default:
			return bad("the keyword %s is not known here", keyword)
		}
	}
	return nil
}

func listOf(v any) []any {
	if list, ok := v.([]any); ok {
		return list
	}
	return []any{v}
}

func number(v any) float64 {
	if n, ok := v.(int); ok {
		return float64(n)
	}
	return v.(float64)
}

func isOf(kind, v any) bool {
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

func fits(keyword string, want any, text string) bool {
	switch keyword {
	case "pattern":
		re, ok := patterns.Load(want)
		if !ok {
			re = regexp.MustCompile(want.(string))
			patterns.Store(want, re)
		}
		return re.(*regexp.Regexp).MatchString(text)
	case "minLength":
		return utf8.RuneCountInString(text) >= want.(int)
	}
	return utf8.RuneCountInString(text) <= want.(int)
}
