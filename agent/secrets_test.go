package agent

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func TestSecretsAreMasked(t *testing.T) {
	hook := webhooktest.New(t, nil)
	t.Setenv("Cloud_Secret", "inherited-value")
	t.Setenv("OTHER_HOOK", hook.URL+"/of-another-job")
	a := startAgent(t, `
defaults:
  captureStdout: true
  environment: [{key: db_password, value: configured-value}, {key: PIN_KEY, value: "1234567"}, {key: COLOUR, value: light-green}]
  parameters: [{name: API_TOKEN, default: default-value}]
  onSuccess:
    report:
      webhook:
        url: {value: `+hook.URL+`/own}
        headers: {Authorization: Bearer header-value, Accept: application/json}
        body: "{{ stdout }}"
jobs:
  - name: masked
    schedule: "@yearly"
    command: &print echo $Cloud_Secret $db_password $API_TOKEN $OTHER_HOOK `+hook.URL+`/own header-value $PIN_KEY $COLOUR application/json
  - {name: plain, schedule: "@yearly", command: *print, maskSecrets: false}
  - {name: other, schedule: "@yearly", command: "true", healthchecks: {url: {fromEnvVar: OTHER_HOOK}}}
`, "")
	for _, path := range []string{"/jobs", "/config/jobs"} {
		_, body := a.request("GET", path, nil)
		assert.Contains(t, body, "API_TOKEN", "%s should show the name of the variable", path)
		assert.NotContains(t, body, "default-value", "%s should hide the secret", path)
	}
	const public = " 1234567 light-green application/json\n"
	for job, want := range map[string]string{
		"masked": "*** *** *** *** *** ***" + public,
		"plain":  "inherited-value configured-value parameter-value " + hook.URL + "/of-another-job " + hook.URL + "/own header-value" + public,
	} {
		before := hook.Count()
		peer.RunRequest{Job: job, Parameters: map[string]string{"API_TOKEN": "parameter-value"}}.Execute(t.Context(), a.dispatcher)
		if report := hook.Await(t, before+1)[before]; report != want || a.output(job) != want {
			t.Errorf("%s: reported %q and kept %q, want %q", job, report, a.output(job), want)
		}
		if notes := strings.Join(a.runs(job)[0].Notes, ""); notes != "started with API_TOKEN=***" {
			t.Errorf("%s has the note %q", job, notes)
		}
	}
}

func TestLoginInACommandIsMasked(t *testing.T) {
	t.Parallel()
	hook := webhooktest.New(t, nil)
	a := startAgent(t, `
defaults: {onSuccess: {report: {webhook: {url: {value: `+hook.URL+`}, body: "{{ command }}"}}}}
jobs:
  - {name: line, schedule: manual, command: "true https://ann:x7K@example.com/a"}
  - {name: list, schedule: manual, command: ["true", "https://ann:x7K@example.com/a"]}
`, "")
	for i, job := range []string{"line", "list"} {
		a.request("POST", "/jobs/"+job+"/start", nil)
		_, shown := a.request("GET", "/jobs/"+job, nil)
		assert.Contains(t, shown, "true https://***@example.com/a", "command of %s in the API", job)
		assert.Contains(t, hook.Await(t, i+1)[i], "https://***@example.com/a", "command of %s in the report", job)
	}
}
