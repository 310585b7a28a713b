package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Keys of yacron2 1.2.10 and cronstable are translated to their equivalents.
func TestSuccessorKeys(t *testing.T) {
	theirs := mustLoad(t, testHost{}, yamlFile(`
state:
  path: /var/lib/cronstable
web:
  listen:
    - https://127.0.0.1:8443
  tls:
    cert: /etc/tls/cert.pem
    key: /etc/tls/key.pem
  anonymousScopes:
    - view
  authTokens:
    - label: phone
      value: a
      scopes:
        - view
    - label: phone
      value: b
      scopes:
        - control
        - approve
    - value: c
      scopes:
        - approve
jobs:
  - name: pulse
    command: x
    workingDirectory: /srv
    schedule:
      second: "*/20"
`))
	ours := mustLoad(t, testHost{}, yamlFile(`
dataDir: /var/lib/cronstable
web:
  listen: ["https://127.0.0.1:8443"]
  tls: {cert: /etc/tls/cert.pem, key: /etc/tls/key.pem}
  anonymousScopes: [view]
  tokens:
    - {name: phone, scope: read, value: a}
    - {name: "authTokens[1]", scope: operate, value: b}
    - {name: "authTokens[2]", scope: approve, value: c}
jobs:
  - {name: pulse, command: x, workingDirectory: /srv, schedule: "*/20 * * * * * *"}
`))
	assert.Equal(t, ours.JobSetID, theirs.JobSetID, "job-set ID\nours:   %+v\ntheirs: %+v", ours.Jobs[0], theirs.Jobs[0])
	assert.Equal(t, ours.DataDir, theirs.DataDir, "dataDir")
	assert.Equal(t, ours.Web, theirs.Web, "web")
}

// Each cronstable key that yacron2 does not support causes one error with advice, and is not in the
// schema.
func TestUnsupportedKeys(t *testing.T) {
	const job = "jobs:\n  - name: a\n    command: x\n    schedule: '@daily'\n"
	const web = "web:\n  listen: ['unix:///x']\n"
	for name, hint := range migrationHints {
		above, key, nested := strings.Cut(name, ".")
		if !nested {
			key = above
		}
		value := key + ": {a: [1]}\n"
		text := value
		switch {
		case !nested:
		case above == "jobs":
			text = job + "    " + value
		case above == "report":
			text = job + "    onFailure:\n      report:\n        " + value
		case above == "shell":
			text = job + "    onFailure:\n      report:\n        shell:\n          command: x\n          " + value
		case above == "state":
			text = "state:\n  path: /x\n  " + value
		case above == "web":
			text = web + "  " + value
		case above == "tls":
			text = web + "  tls:\n    cert: /x\n    key: /x\n    " + value
		case above == "tokens":
			text = web + "  authTokens:\n    - value: x\n      scopes: [admin]\n"
		case above == "cluster":
			text = "cluster:\n  " + value
		default:
			t.Fatalf("no file for %s", name)
		}
		_, ds := loadFiles(t, testHost{}, yamlFile(text))
		said := 0
		for _, d := range ds.Errors() {
			if strings.Contains(d.Message, `unknown key "`+key+`"`) && d.Hint == hint {
				said++
			}
		}
		assert.Equal(t, 1, said, "errors that reject %s with its hint, among:\n%v", name, ds)
	}
	_, ds := loadFiles(t, testHost{}, yamlFile("cluster: {backend: filesystem, filesystem: {path: /x}}\n"))
	if errs := ds.Errors(); len(errs) == 0 || !strings.Contains(errs[0].Hint, "gossip") {
		t.Errorf("backend filesystem: %v", ds)
	}
}

// DAGs load as the equivalent chains.
func TestDAGs(t *testing.T) {
	theirs := mustLoad(t, testHost{}, yamlFile(`
dataDir: /x
dags:
  - name: nightly
    schedule: "0 2 * * *"
    timezone: Europe/Berlin
    clusterPolicy: PreferLeader
    retainRuns: 20
    onMissed: run-once
    tasks:
      - id: ready
        type: sensor
        command: test -e /srv/ready
        pokeIntervalSeconds: 30
        pokeTimeoutSeconds: 600
      - id: dump
        command: dump
        retries: 2
        retryDelaySeconds: 60
        onFailure: {report: {shell: {command: tell}}}
      - {id: upload, command: upload, dependsOn: [ready, dump]}
      - {id: tidy, command: tidy, dependsOn: [upload], triggerRule: all_done}
      - {id: ask, type: approval, dependsOn: [upload], onReject: skip}
  - name: by-hand
    tasks: [{id: only, command: x, dependsOn: []}]
`))
	ours := mustLoad(t, testHost{}, yamlFile(`
dataDir: /x
defaults: {clusterPolicy: PreferLeader}
jobs:
  - name: nightly.ready
    schedule: "0 2 * * *"
    timezone: Europe/Berlin
    onMissed: run-once
    command: test -e /srv/ready
    failsWhen: {producesStdout: false, producesStderr: false}
    onFailure: {retry: {maximumRetries: 20, initialDelay: 30, maximumDelay: 30, backoffMultiplier: 1}}
  - name: nightly.dump
    schedule: "0 2 * * *"
    timezone: Europe/Berlin
    onMissed: run-once
    command: dump
    onFailure:
      report: {shell: {command: tell}}
      retry: {maximumRetries: 2, initialDelay: 60, maximumDelay: 60, backoffMultiplier: 1}
  - {name: nightly.upload, command: upload, after: [nightly.ready, nightly.dump]}
  - {name: nightly.tidy, command: tidy, after: [nightly.upload], triggerRule: all_done}
  - {name: nightly.ask, approval: true, onReject: skip, after: [nightly.upload]}
  - {name: by-hand.only, command: x, schedule: "0 0 1 1 * 2099", clusterPolicy: Leader}
`))
	if theirs.JobSetID != ours.JobSetID {
		for i := range theirs.Jobs {
			t.Errorf("theirs:\n%+v\nours:\n%+v", theirs.Jobs[i], ours.Jobs[i])
		}
	}
	_, problems := loadFiles(t, testHost{}, yamlFile(`
dags:
  - name: nightly
    schedule: "0 2 * * *"
    tasks:
      - {id: a, command: x}
      - {id: b, command: x, dependsOn: [a], expand: {fromTask: a, key: files}}
      - {id: c, type: manual, command: x, dependsOn: [b]}
      - {id: d, command: x, dependsOn: [z]}
`))
	for _, want := range []string{"write a task for each element", "write command, sensor or approval", `unknown job "nightly.z"`} {
		if !strings.Contains(problems.Error(), want) {
			t.Errorf("%q is missing in\n%s", want, problems)
		}
	}
}
