package config

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/assert"
	"go.yaml.in/yaml/v4"
)

// schemaCheck returns a function that validates YAML as an editor does. Compiling also checks the schema itself.
func schemaCheck(t *testing.T) func(text string) error {
	t.Helper()
	asJSON := func(value any) any {
		data, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		if value, err = jsonschema.UnmarshalJSON(bytes.NewReader(data)); err != nil {
			t.Fatal(err)
		}
		return value
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("schema.json", asJSON(JSONSchema())); err != nil {
		t.Fatal(err)
	}
	schema, err := compiler.Compile("schema.json")
	if err != nil {
		t.Fatal(err)
	}
	return func(text string) error {
		var value any
		if err := yaml.Unmarshal([]byte(text), &value); err != nil {
			return err
		}
		return schema.Validate(asJSON(value))
	}
}

func TestJSONSchemaAcceptsExamples(t *testing.T) {
	check, count := schemaCheck(t), 0
	ours := regexp.MustCompile(`(?m)^(jobs|web|cluster|defaults|include|dataDir|logging|dags):`)
	block := regexp.MustCompile("(?m)^(<!-- refused.*\n+)?```yaml\n((?s:.*?))^```$")
	accept := func(where, text string) {
		count++
		assert.NoError(t, check(text), "the schema should accept this example in %s:\n%s", where, text)
	}
	for _, root := range []string{"../../example", "../../website", "../../README.md", "../../tools/release/package"} {
		err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
			ext := filepath.Ext(path)
			if err != nil || ext != ".md" && ext != ".yaml" && ext != ".yml" {
				return err
			}
			text, err := os.ReadFile(path)
			foreign := filepath.Base(path) == "workflow.yml" || filepath.Base(path) == "values.yaml" // GitHub and the Helm chart have jobs too
			if ext != ".md" && ours.Match(text) && !foreign {
				accept(path, string(text))
			}
			for _, m := range block.FindAllStringSubmatch(string(text), -1) {
				if m[1] == "" && (ours.MatchString(m[2]) || strings.Contains(path, "website")) {
					accept(path, m[2])
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if count < 40 {
		t.Errorf("only %d examples were found", count)
	}
	for _, c := range readGolden(t, filepath.Join(testdata, "corpus.golden")) { // it has every key
		if strings.HasSuffix(c.name, " valid") {
			accept(c.name, c.files[0].text)
		}
	}
	accept("other spellings", `
x-shared: &shared {captureStdout: yes, killTimeout: "1_0", priority: idle, environment: {A: 1, key: x, B: {fromFile: /f, secret: no}}}
web: {listen: "${ADDRESS}", ui: "${UI}"}
dags: [{name: d, schedule: "@daily", tasks: [{id: a, command: x}, {id: b, type: approval, dependsOn: a}]}]
jobs: [{<<: *shared, name: 7, command: true, schedule: {minute: 5}}]`)
}

func TestJSONSchemaRejectsMistakes(t *testing.T) {
	check := schemaCheck(t)
	const job = "jobs: [{name: a, command: x, schedule: manual, "
	for text, want := range map[string]string{
		"job: []":                                                "'job' not allowed",
		"defaults: {name: a}":                                    "'name' not allowed",
		"web: {listen: [], tokns: []}":                           "'tokns' not allowed",
		"jobs: [{name: a, command: x}]":                          "missing property 'schedule'",
		job + "captureStdOut: true}]":                            "'captureStdOut' not allowed",
		job + "captureStdout: ture}]":                            "does not match pattern",
		job + "concurrencyPolicy: forbid}]":                      "must be one of",
		job + "executionTimeout: 10 mins}]":                      "does not match pattern",
		job + "environment: {A: {fromfile: f}}}]":                "'fromfile' not allowed",
		job + "environment: {key: A, value: b}}]":                "'not' failed",
		job + "overlap: Forbid}]":                                "must be one of",
		"jobs: {a: {command: x}}":                                "missing property 'schedule'",
		"notify: {slak: x}":                                      "'slak' not allowed",
		job + "nice: 20}]":                                       "maximum",
		job + "onFailure: {retry: {max: 1}}}]":                   "'max' not allowed",
		job + "onMiss: {report: {slack: {url: {fromEnv: A}}}}}]": "'fromEnv' not allowed",
		"dags: [{name: d, tasks: [{id: a, comand: x}]}]":         "'comand' not allowed",
	} {
		if err := check(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}
