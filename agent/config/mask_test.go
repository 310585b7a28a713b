package config

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

const hunter = "hunter2"

// allOutput returns the diagnostics of a file in every output format.
func allOutput(t *testing.T, name, text string) string {
	t.Helper()
	_, ds := Load(Sources{Inline: []Inline{{Name: name, Text: text}}, Host: testHost{}})
	var b strings.Builder
	if err := ds.Render(&b); err != nil {
		t.Fatal(err)
	}
	form, err := json.Marshal(ds)
	if err != nil {
		t.Fatal(err)
	}
	return b.String() + string(form) + ds.Error()
}

// Misplaced, misnamed and malformed secrets do not appear in messages.
func TestSecretsInWrongPlaces(t *testing.T) {
	const job = "jobs:\n  - name: a\n    command: x\n    schedule: '@daily'\n"
	const hook = job + "    onFailure: {report: {"
	const web = "web:\n  listen: ['unix:///x']\n"
	const block = "job \"a\" {\n  command = \"x\"\n  schedule = \"@daily\"\n"
	for _, text := range []string{
		job + "    environment:\n      DB_PASSWORD: hunter2\n      B: []\n",
		job + "    environment: {DB_PASSWORD: hunter2, B: []}\n",
		job + "    environment: A=hunter2\n",
		job + "    environment:\n      - A=hunter2\n",
		job + "    environment:\n      - A: hunter2\n",
		job + "    environment:\n    - key: A\n      val: hunter2\n",
		job + "    environment:\n      - {key: A, val: hunter2}\n",
		job + "    environment: [{key: A, val: hunter2}]\n",
		job + "    environment:\n      - key: A\n        value: [hunter2]\n",
		job + "    environment:\n      - key: A\n        value: >-\n          hunter2\n         hunter2: x\n",
		job + "    environment:\n      A: \"hunter2\n",
		job + "    envs: {A: hunter2}\n",
		job + "    vars: {A: hunter2}\n",
		job + "    settings: hunter2\n",
		hook + "mail: {from: a@b, to: c@d, username: u, passwd: hunter2}}}\n",
		hook + "mail: {from: a@b, to: c@d, username: u, password: [hunter2]}}}\n",
		hook + "webhook: {uri: 'https://h/hunter2'}}}\n",
		hook + "webhook: {url: ['https://h/hunter2']}}}\n",
		hook + "webhook: {url: {vale: 'https://h/hunter2'}}}}\n",
		hook + "webhook: {url: {value: 'https://h'}, headers: [{Authorization: hunter2}]}}}\n",
		hook + "webhook: {url: {value: 'https://h'}, headers: 'Authorization: hunter2'}}}\n",
		hook + "sentry: {dsn: hunter2}}}\n",
		web + "  authToken: hunter2\n",
		"web:\n  authToken:hunter2\n",
		"web:\n  authToken=hunter2\n",
		"web: hunter2\n",
		"onProblem:\n  report:\n    slack_url: https://h/hunter2\n",
		"on_problem {\n  report {\n    slack_url = \"https://h/hunter2\"\n  }\n}\n",
		"jobs: hunter2\n",
		"jobs:\n  - hunter2\n",
		"authToken:hunter2\n",
		"hunter2\n",
		web + "  authToken:\n    val: hunter2\n",
		web + "  authToken:\n    value: hunter2 : x\n",
		web + "  authToken:\n    - hunter2\n",
		web + "  authTken: hunter2\n",
		web + "  tokens: {a: hunter2}\n",
		web + "  tokens: [hunter2]\n",
		web + "  tokens:\n    - name: a\n      scope: read\n      secret: hunter2\n",
		"x-secret: &s hunter2\n" + web + "  authToken: *s\n",
		"cluster: {backend: consul, consul: {tokn: hunter2}}\n",
		"cluster: {backend: consul, consul: {token: hunter2}}\n",
		"cluster: {backend: etcd, etcd: {endpoints: ['https://u:hunter2@e']}}\n",
		"cluster: {backend: etcd, etcd: {endpoints: ['https://u:p@hunter2@e', 'https://u:hunter2/x@e']}}\n",
		"cluster: {backend: etcd, etcd: {endpoints: ['https://e'], username: u, pasword: hunter2}}\n",
		block + "  environment {\n    A = hunter2\n  }\n}\n",
		block + "  environment {\n    \"A-B\" = \"hunter2\"\n  }\n}\n",
		block + "  environment {\n    A = \"hunter2\n  }\n}\n",
		block + "  environment {\n    A: \"hunter2\"\n  }\n}\n",
		block + "  environment = \"hunter2\"\n}\n",
		block + "  environment = [\"A=hunter2\"]\n}\n",
		block + "  envs = { A = \"hunter2\" }\n}\n",
		"web {\n  listen = [\"unix:///x\"]\n  auth_token = hunter2\n}\n",
		"web {\n  listen = [\"unix:///x\"]\n  auth_tokn = \"hunter2\"\n}\n",
		"web {\n  listen = [\"unix:///x\"]\n  auth_token {\n    val = \"hunter2\"\n  }\n}\n",
		"web {\n  listen = [\"unix:///x\"]\n  token \"a\" {\n    scope = \"read\"\n    secret = \"hunter2\"\n  }\n}\n",
		"export PASSWORD=hunter2\n* * * * * x\n",
		"PASSWORD: hunter2\n* * * * * x\n",
		"setenv PASSWORD hunter2\n* * * * * x\n",
		"\"PASSWORD\": hunter2\n* * * * * x\n",
		"PASSWORD=hunter2\n* * * * * date +%F\n",
	} {
		name := "a.yaml"
		switch {
		case strings.Contains(text, " {\n"):
			name = "a.hcl"
		case strings.Contains(text, "* * x"), strings.Contains(text, "* * date"):
			name = "a.crontab"
		}
		switch all := allOutput(t, name, text); {
		case all == "null":
			t.Errorf("no diagnostic for\n%s", text)
		case strings.Contains(all, hunter):
			t.Errorf("the secret is revealed:\n%s\n%s", text, all)
		}
	}
}

// No single typo in a file reveals its secrets.
func TestSecretsWithTypos(t *testing.T) {
	testutil.Costly(t)
	for name, text := range map[string]string{
		"a.yaml": `jobs:
  - name: a
    command: x
    schedule: "@daily"
    environment:
      - key: A
        value: hunter2
      - {key: B, value: "hunter2"}
    onFailure:
      report:
        mail: {from: a@b, to: c@d, username: u, password: {value: hunter2}}
        webhook:
          url: {value: https://h/hunter2}
          headers:
            Authorization: hunter2
web:
  listen: ["unix:///x"]
  authToken:
    value: hunter2
`,
		"a.hcl": `job "a" {
  command  = "x"
  schedule = "@daily"
  environment {
    A = "hunter2"
  }
  on_failure {
    report {
      webhook {
        url     = { value = "https://h/hunter2" }
        headers = { Authorization = "hunter2" }
      }
    }
  }
}
web {
  listen = ["unix:///x"]
  token "a" {
    scope = "read"
    value = "hunter2"
  }
}
`,
		"a.crontab": "PASSWORD=hunter2\n SECRET = \"hunter2\"\n@daily x\n",
	} {
		if all := allOutput(t, name, text); strings.Contains(all, hunter) {
			t.Fatalf("%s as it is: %s", name, all)
		}
		loads := 0
		for i := range len(text) {
			for _, typed := range []string{"", ":", "\"", "{", "\n", "="} {
				broken := text[:i] + typed + text[i:]
				if typed == "" {
					broken = text[:i] + text[i+1:]
				}
				loads++
				if all := allOutput(t, name, broken); strings.Contains(all, hunter) {
					t.Fatalf("%q at %d of %s:\n%s\n%s", typed, i, name, broken, all)
				}
			}
		}
		t.Logf("%s: %d loads", name, loads)
	}
}

// In every section of the schema, no message shows the value of a mistyped or misplaced key.
func TestValuesOfUnknownKeysAreHidden(t *testing.T) {
	seen := map[*field]bool{}
	var visit func(f *field, head, indent string)
	visit = func(f *field, head, indent string) {
		if f.kind == listKind {
			f, head, indent = f.elem, head+indent+"-\n", indent+"  "
		}
		if f = f.compound(); len(f.keys) == 0 || seen[f] {
			return
		}
		seen[f] = true
		for _, name := range []string{"slack", "command", f.keys[0].name + "_url"} {
			text := head + indent + name + ": https://h/" + hunter + "\n"
			all := allOutput(t, "a.yaml", text)
			if f.key(name) == nil {
				assert.NotEqual(t, "null", all, "the unknown key should cause a diagnostic:\n%s", text)
				assert.NotContains(t, all, hunter, "diagnostics of:\n%s", text)
			}
		}
		for _, k := range f.keys {
			visit(k, head+indent+k.name+":\n", indent+"  ")
		}
	}
	visit(fileKeys, "", "")
}

func TestMisplacedKeyNamesTheNearestPlace(t *testing.T) {
	for _, tt := range []struct{ name, text, want string }{
		{"a.yaml", "slack: x", "notify.slack"},
		{"a.yaml", "onProblem: {slack: x}", "onProblem.notify.slack"},
		{"a.yaml", "cluster: {onTrouble: {slack: x}}", "cluster.onTrouble.notify.slack"},
		{"a.yaml", "defaults: {onMiss: {slack: x}}", "defaults.onMiss.notify.slack"},
		{"a.yaml", "jobs: [{onSuccess: {slack: x}}]", "onSuccess.notify.slack"},
		{"a.hcl", `on_problem { slack = "x" }`, "on_problem.notify.slack"},
	} {
		if all := allOutput(t, tt.name, tt.text); !strings.Contains(all, "belongs to "+tt.want+"\n") {
			t.Errorf("%s: want %s in\n%s", tt.text, tt.want, all)
		}
	}
}
