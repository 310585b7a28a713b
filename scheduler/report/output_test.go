package report

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// withStoredOutput returns a failure whose standard output is stored, but not captured.
func withStoredOutput(stderr string) *Report {
	r := failed("export")
	r.Stdout, r.StoredStdout = Output{}, Output{Captured: true, Text: "a row\ndisk full\n"}
	r.Stderr.Text, r.ErrorLine = stderr, "disk full"
	return r
}

func TestPingAddsOnlyTheErrorLineToCapturedOutput(t *testing.T) {
	const head = "The job failed: exited with code 3\nNode node-a, scheduled for 2031-03-01T03:00:00Z, attempt 1, took 2 s.\n"
	for stderr, want := range map[string]string{"": "Output: disk full\n", "no space": "no space\n"} {
		server := webhooktest.New(t, nil)
		newFixture(t, Config{}).send(&Hooks{Healthchecks: &Healthchecks{URL: Secret{Value: server.URL}}}, withStoredOutput(stderr))
		assert.Equal(t, []string{head + want}, server.Bodies(), "ping with the standard error %q", stderr)
	}
}

func TestCommandGetsStoredOutput(t *testing.T) {
	assert.Contains(t, shellEnviron(nil, withStoredOutput("")), "YACRON2_STDOUT=a row\ndisk full\n")
}

func TestNamesStdout(t *testing.T) {
	const template = "{{ stdout }}"
	for name, hooks := range map[string]*Hooks{
		"subject":     {Mail: &Mail{Subject: new(template)}},
		"mail":        {Mail: &Mail{Body: new(template)}},
		"webhook":     {Webhook: &Webhook{Body: new(template)}},
		"sentry":      {Sentry: &Sentry{Body: new(template)}},
		"fingerprint": {Sentry: &Sentry{Fingerprint: []string{template}}},
		"shell":       {Shell: new(Shell)},
	} {
		assert.True(t, hooks.NamesStdout(), name)
	}
	others := &Hooks{Mail: &Mail{Body: new("{{ stderr }}")}, Webhook: new(Webhook), Sentry: new(Sentry)}
	assert.False(t, others.NamesStdout(), "other templates")
}

func TestDescriptionLosesItsControlCharacters(t *testing.T) {
	for name, problem := range map[string]*Problem{"hook": nil, "problem": {Title: "Job backup failed"}} {
		r := failed("backup")
		r.Description, r.Problem, r.Alarm = "\x1b[2JSee\a the\nrunbook", problem, new(Alarm)
		_, body, err := r.variables().message(nil, nil)
		require.NoError(t, err)
		assert.Contains(t, body, "\nSee\ufffd the\nrunbook\n", "body for a %s", name)
	}
}
