package hclform

import (
	"strings"
	"testing"
)

// tools/confdoc checks that the two forms of each example in the manual load to the same jobs.
func TestFromYAML(t *testing.T) {
	got, err := FromYAML(`# jobs.yaml
include: [_common.yaml]
limits: {db: 2, "a b": 1, heavy: {perNode: 3}}
cluster:
  peers: [{host: "b:1"}]
jobs:
  - name: sync
    schedule: [{dayOfMonth: "1"}, "@daily"]
    timezone: UTC   # the default
    command: |
      echo "${A}"

        curl -w %{x}
    environment: [{key: A, value: 007}, {key: B, fromEnvVar: C}, {key: D, fromEnvVar: E, default: ""}]
    healthchecks: {url: {fromFile: /run/url}}
`)
	const want = `# jobs.hcl
include = ["_common.hcl"]
limits  = { db = 2, "a b" = 1, heavy = { per_node = 3 } }
cluster {
  peer "b:1" {}
}
job "sync" {
  schedule = [{ day_of_month = "1" }, "@daily"]
  timezone = "UTC" # the default
  command  = <<-EOT
    echo "$${A}"

      curl -w %%{x}
  EOT
  environment = {
    A = "007"
    B = env("C")
    D = { value = env("E"), default = "" }
  }
  healthchecks {
    url = file("/run/url")
  }
}
`
	if err != nil || got != want {
		t.Errorf("error %v, and\n%s\nwant\n%s", err, got, want)
	}
}

func TestMappingOfVariables(t *testing.T) {
	got, err := FromYAML("defaults:\n  environment:\n    value: 007 # text\n    B: {fromFile: /f, secret: false}\n")
	const want = `defaults {
  environment = {
    value = "007" # text
    B     = { value = file("/f"), secret = false }
  }
}
`
	if err != nil || got != want {
		t.Errorf("error %v, and\n%s\nwant\n%s", err, got, want)
	}
}

func TestOtherYAMLIsAnError(t *testing.T) {
	for text, want := range map[string]string{"": "mapping", "- a": "mapping", "a: [": "yaml", "web:\n  kind: x": `line 2: unknown key "kind"`} {
		if _, err := FromYAML(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}
