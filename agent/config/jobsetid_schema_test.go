package config

import (
	"encoding/json"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// keyValues has two values, as JSON, for each job key that does not accept those of sampleValues. The keys of
// all hooks share the entries that begin with "report".
var keyValues = map[string][]string{
	"schedule":             {`"@daily"`, `"@hourly"`},
	"schedule.year":        {`"2098"`, `"2099"`},
	"except":               {`"*-12-24"`, `"*-12-25"`},
	"after":                {`["first"]`, `["second"]`},
	"labels":               {`{"team": "a"}`, `{"team": "b"}`},
	"forEach":              {`{"A": ["a"]}`, `{"A": ["b"]}`},
	"uses":                 {`["db"]`, `["net"]`},
	"timezone":             {`"Europe/Paris"`, `"Asia/Tokyo"`},
	"env_file":             {`"A.env"`, `"B.env"`},
	"script":               {`"A.env"`, `"B.env"`},
	"files":                {`["A.env"]`, `["B.env"]`},
	"volumes":              {`["/a:/a"]`, `["/b:/b"]`},
	"workingDirectory":     {`"/srv"`, `"/tmp"`},
	"lostAfter":            {`"1m"`, `"2m"`},
	"memoryLimit":          {`"1G"`, `"2G"`},
	"parameters.name":      {`"A"`, `"B"`},
	"parameters.from":      {`"first"`, `"second"`},
	"parameters.pattern":   {`"1"`, `"1+"`},
	"parameters.values":    {`["1"]`, `["1", "2"]`},
	"report.urls":          {`[{"fromEnvVar": "A"}]`, `[{"fromEnvVar": "B"}]`},
	"report.sentry.level":  {`"info"`, `"fatal"`},
	"report.pagerduty.url": {`"https://a.example"`, `"https://b.example"`},
}

// keyNeighbours has the keys, as JSON, that must be set beside a key so that it is valid and has an effect.
// An entry that ends in ".*" applies to all keys of a mapping. null removes a key.
var keyNeighbours = map[string]string{
	"after":                  `{"schedule": null}`,
	"script":                 `{"command": null}`,
	"network":                `{"image": "x"}`,
	"volumes":                `{"image": "x"}`,
	"triggerRule":            `{"schedule": null, "after": "first"}`,
	"approval":               approvalStep,
	"onReject":               approvalStep,
	"onApproval":             approvalStep,
	"onLate":                 `{"sla": {"lateAfterSeconds": 5}}`,
	"splay":                  `{"clusterPolicy": "EveryNode"}`,
	"environment.*":          `{"key": "A", "value": "a"}`,
	"environment.fromEnvVar": `{"value": null}`,
	"environment.default":    `{"value": null, "fromEnvVar": "B"}`,
	"environment.fromFile":   `{"value": null}`,
	"parameters.*":           `{"name": "A", "default": "1"}`,
	"parameters":             `{"schedule": null, "after": ["first", "second"]}`,
	"parameters.required":    `{"from": "first"}`,
	"poll.*":                 `{"every": 1, "for": 60}`,
	"statsd.*":               `{"prefix": "p", "host": "h", "port": 1}`,
	"report.group":           `{"shell": {"command": "x"}}`,
	"report.mail.*":          `{"from": "a@example.org", "to": "b@example.org"}`,
	"report.sentry.*":        `{"dsn": {"fromEnvVar": "A"}}`,
	"report.shell.*":         `{"command": "x"}`,
	"report.webhook.*":       `{"url": {"fromEnvVar": "A"}}`,
	"report.ntfy.*":          `{"url": {"fromEnvVar": "A"}}`,
	"report.pagerduty.*":     `{"integrationKey": {"fromEnvVar": "A"}}`,
}

const approvalStep = `{"schedule": null, "command": null, "after": "first", "approval": true}`

// A key changes the job-set ID unless the schema says otherwise. If canonical lacked a key, nodes with
// different jobs would agree.
func TestJobSetIDFollowsSchema(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"A", "B"} {
		testutil.Must(t, os.WriteFile(name+".env", []byte(name+"=1\n"), 0o600))
	}
	for _, path := range schemaPaths(jobKeys, "", nil) {
		keys := keysAlong(path)
		if !holdsValue(keys) {
			continue
		}
		t.Run(path, func(t *testing.T) {
			key := keys[len(keys)-1]
			values := sampleValues(path, key)
			changed := idWith(t, keys, values[0]) != idWith(t, keys, values[1])
			exempt := key.page.ID == "no" || keys[0].info
			if changed && exempt {
				t.Error("the key changes the job-set ID, but keys.go says that it does not")
			}
			if !changed && !exempt {
				t.Error("the key does not change the job-set ID: add it to canonical in jobsetid.go, or mark it as informational in keys.go")
			}
		})
	}
}

// A key that the job-set ID omits can still affect what a job does.
func TestIsInformational(t *testing.T) {
	for key, want := range map[string]bool{"description": true, "command": false, "maskSecrets": false, "environment.A": false, "unknown": false} {
		if got := IsInformational(key); got != want {
			t.Errorf("IsInformational(%q) = %v", key, got)
		}
	}
}

// keysAlong returns the schema of each part of a path such as "onFailure.retry.jitter".
func keysAlong(path string) (keys []*field) {
	parent := jobKeys
	for name := range strings.SplitSeq(path, ".") {
		switch parent.kind {
		case listKind:
			parent = parent.elem.key(name)
		case eitherKind:
			parent = parent.other.key(name)
		default:
			parent = parent.key(name)
		}
		keys = append(keys, parent)
	}
	return keys
}

// holdsValue reports whether the last of the keys has a value of its own. A secret counts as one value.
func holdsValue(keys []*field) bool {
	last := len(keys) - 1
	if last > 0 && (keys[last-1].kind == secretKind || keys[last-1].listsSecrets()) {
		return false
	}
	if keys[last].kind == listKind {
		return keys[last].elem.kind != mapKind
	}
	return keys[last].kind != mapKind
}

// withoutHook removes the name of the hook from a path below "report".
func withoutHook(path string) string {
	if _, below, found := strings.Cut(path, ".report."); found {
		return "report." + below
	}
	return path
}

// sampleValues returns two different values of a key, as JSON.
func sampleValues(path string, key *field) []string {
	if values := keyValues[withoutHook(path)]; values != nil {
		return values
	}
	switch key.kind {
	case boolKind:
		return []string{"true", "false"}
	case enumKind:
		return []string{`"` + key.enum[0] + `"`, `"` + key.enum[1] + `"`}
	case floatKind:
		return []string{"0.5", "1"}
	case listKind:
		return []string{"[1]", "[2]"}
	case freeMapKind:
		return []string{`{"A": "1"}`, `{"B": "1"}`}
	case secretKind:
		return []string{`{"fromEnvVar": "A"}`, `{"fromEnvVar": "B"}`}
	default:
		return []string{"1", "2"}
	}
}

// idWith returns the ID of a job set in which one job has the given value for the last of the keys.
func idWith(t *testing.T, keys []*field, value string) string {
	t.Helper()
	job := map[string]any{"name": "a", "command": "x", "schedule": "5 4 1 * mon"}
	setKey(t, job, "", keys, value)
	if keys[0].name == "approval" && value == "false" {
		job["command"] = "x"
	}
	encoded, err := json.Marshal(job)
	testutil.Must(t, err)
	text := `limits: {db: 1, net: 1}
jobs:
  - {name: first, command: x, schedule: "@daily"}
  - {name: second, command: x, schedule: "@daily"}
  - ` + string(encoded)
	testutil.Must(t, os.WriteFile("a.yaml", []byte(text), 0o600))
	cfg, diagnostics := Load(Sources{Files: []string{"a.yaml"}, Host: testHost{root: true}})
	if cfg == nil {
		t.Fatalf("the sample job is invalid, so add the key to keyValues or keyNeighbours:\n%s\n%v", encoded, diagnostics)
	}
	return cfg.JobSetID
}

// setKey adds nested keys and their neighbours to the mapping whose path is prefix.
func setKey(t *testing.T, mapping map[string]any, prefix string, keys []*field, value string) {
	t.Helper()
	key := keys[0]
	for _, name := range []string{"*", key.name} {
		if neighbours := keyNeighbours[withoutHook(prefix+name)]; neighbours != "" {
			testutil.Must(t, json.Unmarshal([]byte(neighbours), &mapping))
		}
	}
	maps.DeleteFunc(mapping, func(_ string, v any) bool { return v == nil })
	if len(keys) == 1 {
		mapping[key.name] = json.RawMessage(value)
		return
	}
	inner := map[string]any{}
	setKey(t, inner, prefix+key.name+".", keys[1:], value)
	if key.kind == listKind {
		mapping[key.name] = []any{inner}
	} else {
		mapping[key.name] = inner
	}
}
