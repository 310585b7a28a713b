package openapi

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/yacron2/yacron2/api"
)

// The description has no broken references, unused components or unknown keywords.
func load(t *testing.T) *Description {
	t.Helper()
	d, err := Load("../../agent/httpapi/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestOpenAPIIsWhole(t *testing.T) {
	c := load(t)
	if c.doc["openapi"] != "3.1.0" {
		t.Errorf("version %v", c.doc["openapi"])
	}
	used := map[string]bool{}
	var walk func(v any, where string)
	walk = func(v any, where string) {
		switch v := v.(type) {
		case map[string]any:
			if ref, ok := v["$ref"].(string); ok {
				used[ref] = true
				if len(v) != 1 || c.resolve(v) == nil {
					t.Errorf("%s: the reference %s leads nowhere, or has sibling keys", where, ref)
				}
			}
			for key, value := range v {
				walk(value, where+"/"+key)
			}
		case []any:
			for i, value := range v {
				walk(value, fmt.Sprintf("%s/%d", where, i))
			}
		}
	}
	walk(c.doc, "#")
	components, _ := c.doc["components"].(map[string]any)
	for kind, list := range components {
		if kind == "securitySchemes" {
			continue
		}
		for name := range list.(map[string]any) {
			if ref := "#/components/" + kind + "/" + name; !used[ref] {
				t.Errorf("%s is not used", ref)
			}
		}
	}
	schemas, _ := components["schemas"].(map[string]any)
	for name, schema := range schemas {
		c.knows(t, schema, name)
	}
	ids := map[any]bool{}
	var tags []any
	for _, tag := range c.doc["tags"].([]any) {
		tags = append(tags, at(tag, "name"))
	}
	for _, op := range c.Operations() {
		id := at(op.spec, "operationId")
		if id == nil || ids[id] {
			t.Errorf("%s: operation id %v", op, id)
		}
		ids[id] = true
		if summary, _ := at(op.spec, "summary").(string); !strings.HasSuffix(summary, ".") {
			t.Errorf("%s: summary %q", op, summary)
		}
		for _, tag := range at(op.spec, "tags").([]any) {
			if !slices.Contains(tags, tag) {
				t.Errorf("%s: tag %v", op, tag)
			}
		}
		c.checkParameters(t, op)
		open := at(op.spec, "security") != nil
		responses := at(op.spec, "responses").(map[string]any)
		for _, status := range []string{"401", "421", "429"} {
			if _, has := responses[status]; has == open {
				t.Errorf("%s: status %s", op, status)
			}
		}
		for status, response := range responses {
			response = c.resolve(response)
			if at(response, "description") == nil {
				t.Errorf("%s: status %s has no description", op, status)
			}
			content, _ := at(response, "content").(map[string]any)
			for media, value := range content {
				c.knows(t, at(value, "schema"), op.String()+" "+status+" "+media)
			}
		}
	}
}

// checkParameters compares the parameters in a path with those that are described.
func (d *Description) checkParameters(t *testing.T, op Operation) {
	t.Helper()
	var inPath []string
	for segment := range strings.SplitSeq(op.Path, "/") {
		if name, ok := strings.CutPrefix(segment, "{"); ok {
			inPath = append(inPath, strings.TrimSuffix(name, "}"))
		}
	}
	all, _ := at(d.doc, "paths", op.Path, "parameters").([]any)
	own, _ := at(op.spec, "parameters").([]any)
	var described []string
	for _, p := range append(slices.Clone(all), own...) {
		p = d.resolve(p)
		d.knows(t, at(p, "schema"), fmt.Sprintf("%s parameter %v", op, at(p, "name")))
		if at(p, "in") == "path" {
			described = append(described, at(p, "name").(string))
		}
	}
	if !slices.Equal(inPath, described) {
		t.Errorf("%s: parameters %q are described", op, described)
	}
}

// knows checks that a schema has only keywords that are understood, with values of
// their kind: conforms would fail, or panic, on any other.
func (d *Description) knows(t *testing.T, schema any, where string) {
	t.Helper()
	defer func() {
		if problem := recover(); problem != nil {
			t.Errorf("schema of %s: %v", where, problem)
		}
	}()
	for _, v := range []any{nil, true, 1.5, 3.0, "x", []any{}, map[string]any{}} {
		if err := d.conforms(schema, v, where); err != nil && strings.Contains(err.Error(), "keyword") {
			t.Error(err)
		}
	}
	s, _ := schema.(map[string]any)
	properties, _ := s["properties"].(map[string]any)
	for key, value := range properties {
		d.knows(t, value, where+"."+key)
	}
	required, _ := s["required"].([]any)
	for _, key := range required {
		if properties[key.(string)] == nil {
			t.Errorf("schema of %s: %v is required, and not described", where, key)
		}
	}
	for _, inner := range []string{"items", "additionalProperties"} {
		if _, ok := s[inner].(map[string]any); ok {
			d.knows(t, s[inner], where+"."+inner)
		}
	}
}

// Every field of the client's types is described, and the other way round.
func TestOpenAPIHasEveryField(t *testing.T) {
	c := load(t)
	for path, value := range map[string]any{
		"Error": api.ErrorBody{}, "Health": api.Health{}, "JobSetID": api.JobSetID{}, "Problem": api.Problem{}, "ConfigStatus": api.ConfigStatus{},
		"Pause": api.Pause{}, "PauseRequest": api.PauseRequest{}, "ClusterPause": api.ClusterPause{}, "RunningRun": api.RunningRun{}, "RunOutput": api.RunOutput{}, "Run": api.Run{}, "Missed": api.Missed{},
		"Job": api.Job{}, "Job history": api.HistoryEntry{}, "Runs": api.Runs{}, "Runs stats": api.Stats{},
		"Next": api.Next{}, "Firing": api.Firing{}, "SchedulePreview": api.SchedulePreview{}, "ScheduleError": api.ScheduleError{}, "Why": api.Why{}, "Why now": api.WhyNow{}, "Why decisions": api.Decision{},
		"LogLine": api.LogLine{}, "LogEnd": api.LogEnd{}, "Event": api.Event{}, "AgentLine": api.AgentLine{}, "Role": api.Role{}, "Event member": api.Member{}, "Event reload": api.Reload{},
		"Cluster": api.Cluster{}, "Peer": api.Peer{}, "Fleet": api.Fleet{}, "Fleet nodes": api.FleetNode{}, "JobSummary": api.JobSummary{}, "JobSummary last": api.LastSummary{},
	} {
		name, inner, nested := strings.Cut(path, " ")
		schema := at(c.doc, "components", "schemas", name)
		if nested {
			schema = at(schema, "properties", inner)
			if items := at(schema, "items"); items != nil {
				schema = items
			}
		}
		properties, _ := at(schema, "properties").(map[string]any)
		var required []string
		if list, ok := at(schema, "required").([]any); ok {
			for _, key := range list {
				required = append(required, key.(string))
			}
		}
		fields := map[string]bool{}
		for field := range reflect.TypeOf(value).Fields() {
			key, options, _ := strings.Cut(field.Tag.Get("json"), ",")
			if key == "-" {
				continue
			}
			fields[key] = true
			if properties[key] == nil {
				t.Errorf("%s.%s is not described", path, key)
			}
			if always := options == ""; always != slices.Contains(required, key) && name != "Problem" {
				t.Errorf("%s.%s: always there %v", path, key, always)
			}
		}
		for key := range properties {
			if !fields[key] {
				t.Errorf("%s.%s is described, and there is no such field", path, key)
			}
		}
	}
}

// Each keyword accepts one value and rejects another.
func TestKeywords(t *testing.T) {
	for _, tt := range []struct{ schema, valid, invalid string }{
		{`{type: integer}`, `1`, `1.5`},
		{`{type: [string, "null"]}`, `null`, `[]`},
		{`{const: true}`, `true`, `{}`},
		{`{enum: [a, b]}`, `"b"`, `"c"`},
		{`{pattern: "^a"}`, `"ab"`, `"ba"`},
		{`{minLength: 1}`, `"a"`, `""`},
		{`{maxLength: 1}`, `"\u00fc"`, `"ab"`},
		{`{minimum: 0.5}`, `0.5`, `0`},
		{`{maximum: 1}`, `"text"`, `2`},
		{`{minItems: 1}`, `[1]`, `[]`},
		{`{maxItems: 1}`, `[1]`, `[1, 2]`},
		{`{items: {type: string}}`, `["a"]`, `["a", 1]`},
		{`{required: [a]}`, `{"a": null}`, `{"b": 1}`},
		{`{properties: {a: {type: string}}}`, `{"a": "", "b": 1}`, `{"a": 1}`},
		{`{properties: {a: {}}, additionalProperties: false}`, `{"a": 1}`, `{"b": 1}`},
		{`{additionalProperties: {type: string}}`, `{"a": ""}`, `{"a": 1}`},
		{`{anyOf: [{type: number}, {type: integer}]}`, `1`, `"a"`},
		{`{oneOf: [{type: number}, {type: integer}]}`, `1.5`, `1`},
	} {
		d := &Description{}
		if err := yaml.Unmarshal([]byte(tt.schema), &d.doc); err != nil {
			t.Fatal(err)
		}
		if err := d.checkJSON(d.doc, []byte(tt.valid)); err != nil {
			t.Errorf("%s: %v", tt.schema, err)
		}
		if d.checkJSON(d.doc, []byte(tt.invalid)) == nil {
			t.Errorf("%s accepts %s", tt.schema, tt.invalid)
		}
	}
}
