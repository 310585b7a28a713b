// Package openapi checks responses of the HTTP API against its description, for tests. Start with [Load],
// which returns a [Description].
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
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/getkin/kin-openapi/openapi3"
)

// Description is the description of the API.
type Description struct {
	doc        *openapi3.T
	operations []Operation
	compiled   openapi3.JSONSchema2020Cache
}

// Load reads the description from a file.
func Load(file string) (*Description, error) {
	doc, err := openapi3.NewLoader().LoadFromFile(file)
	if err != nil {
		return nil, err
	}
	d := &Description{doc: doc}
	for _, path := range slices.Sorted(maps.Keys(doc.Paths.Map())) {
		specs := doc.Paths.Value(path).Operations()
		for _, method := range slices.Sorted(maps.Keys(specs)) {
			d.operations = append(d.operations, Operation{method, path, specs[method]})
		}
	}
	return d, nil
}

// Operation is one method of one path.
type Operation struct {
	Method, Path string
	spec         *openapi3.Operation
}

func (o Operation) String() string { return o.Method + " " + o.Path }

// Statuses lists the statuses that are described.
func (o Operation) Statuses() []string { return slices.Sorted(maps.Keys(o.spec.Responses.Map())) }

// Public reports whether the operation needs no token.
func (o Operation) Public() bool { return o.spec.Security != nil }

// Admin reports whether the description says that the operation needs the scope admin.
func (o Operation) Admin() bool { return strings.Contains(o.spec.Description, "scope admin") }

// Operations lists every operation.
func (d *Description) Operations() []Operation { return slices.Clone(d.operations) }

// Find returns the Operation of a request, or nil if no route matches.
func (d *Description) Find(method, escaped string) *Operation {
	if method == http.MethodHead {
		method = http.MethodGet
	}
	for _, op := range d.operations {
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

// Check reports how a response differs from what is described. It does not use openapi3filter, which skips
// HEAD and status 304, and cannot read event streams.
func (d *Description) Check(method, escaped string, status int, header http.Header, body []byte) error {
	op := d.Find(method, escaped)
	if status == http.StatusNotModified {
		if op == nil || op.spec.Responses.Status(status) == nil || len(body) > 0 {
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
	response := op.spec.Responses.Status(status)
	if response == nil {
		return fmt.Errorf("status %d is not described", status)
	}
	content := response.Value.Content[media]
	if content == nil || content.Schema == nil {
		return fmt.Errorf("status %d: the media type %s is not described", status, media)
	}
	schema := content.Schema.Value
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
	return d.conforms(schema, string(body))
}

func (d *Description) checkJSON(schema *openapi3.Schema, body []byte) error {
	if slices.ContainsFunc(body, func(b byte) bool { return b >= utf8.RuneSelf }) {
		return fmt.Errorf("not plain ASCII: %s", body)
	}
	var v any
	if err := json.Unmarshal(body, &v); err != nil {
		return fmt.Errorf("%w in %s", err, body)
	}
	return d.conforms(schema, v)
}

func (d *Description) conforms(schema *openapi3.Schema, v any) error {
	return schema.VisitJSON(v, openapi3.EnableJSONSchema2020(), openapi3.WithJSONSchema2020Cache(&d.compiled))
}
