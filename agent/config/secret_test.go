package config

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestVariablesFromFilesAndSecretFlag(t *testing.T) {
	cfg, planned := loadInBothLanguages(t,
		"environment: [{key: A, fromFile: /a}, {key: B, fromFile: /b, secret: false}, {key: C, value: c, secret: yes}]",
		`environment = { A = file("/a"), B = { from_file = "/b", secret = false }, C = { value = "c", secret = true } }`)
	want := []jobspec.EnvVar{
		{Key: "A", FromFile: "/a", Secrecy: jobspec.SecretAlways},
		{Key: "B", FromFile: "/b", Secrecy: jobspec.SecretNever},
		{Key: "C", Value: "c", Secrecy: jobspec.SecretAlways},
	}
	assert.Equal(t, want, cfg.Jobs[0].Environment, "environment")
	assert.Equal(t, "/a", planned["environment.A.fromFile"], "A.fromFile in the plan")
	assert.Equal(t, "true", planned["environment.C.secret"], "C.secret in the plan")
}

func TestOtherAccountsInheritNoNamedVariable(t *testing.T) {
	cfg := mustLoad(t, testHost{root: true}, yamlFile(`
jobs:
  - {name: guest, command: x, schedule: manual, user: alice}
  - name: billing
    command: x
    schedule: manual
    environment:
      - {key: DB_PASSWORD, fromEnvVar: PROD_DB}
      - {key: A, fromEnvVar: LICENCE}
      - {key: B, fromEnvVar: REGION, secret: false}
      - {key: C, fromEnvVar: PATH}
`))
	guest := cfg.Jobs[0]
	if !slices.Equal(guest.WithheldEnv, []string{"LICENCE", "PROD_DB", "YACRON2_HTTP_TOKEN"}) {
		t.Errorf("withheld: %v", guest.WithheldEnv)
	}
	assert.Equal(t, map[string]jobspec.Secrecy{"PROD_DB": jobspec.SecretBySource}, guest.SecretEnv, "masked variables")
}

// config show and plan hide the values that the loader warns of.
func TestOneDefinitionOfASecret(t *testing.T) {
	for keys, want := range map[string]bool{
		"parameters: [{name: MYSQL_PWD, default: hunter2hunter2}]":      true,
		"parameters: [{name: DB, default: 'pg://a:hunter2hunter2@db'}]": true,
		"parameters: [{name: KEYSPACE, default: hunter2hunter2}]":       false,
		"environment: [{key: DB, value: 'pg://a:hunter2@db'}]":          true,
		"environment: [{key: A, value: hunter2, secret: true}]":         true,
		"environment: [{key: SORT_KEY, value: a, secret: false}]":       false,
		"environment: [{key: KEYCLOAK_URL, value: 'https://sso'}]":      false,
	} {
		dir := directoryWith(t, map[string]string{"a.yaml": oneJob(plainJob + ", " + keys)})
		_, jobs, diags := Pack([]string{dir}, Sources{})
		warned := strings.Contains(diags.Error(), "contains a secret")
		assert.Equal(t, want, warned, "whether Pack warns of a secret in %s; diagnostics: %v", keys, diags)
		cfg, _ := Load(Sources{Dirs: []string{dir}, Explain: true})
		shown, err := json.Marshal([]any{diags, cfg.Explanation, jobs[0].Settings})
		require.NoError(t, err, keys)
		if want {
			assert.NotContains(t, string(shown), hunter, "diagnostics, explanation and definition of %s", keys)
		}
	}
}

func TestSecretDefaultsAreHidden(t *testing.T) {
	for name, keys := range map[string]string{
		"short":    "parameters: [{name: DB_PASSWORD, default: hunter2}]",
		"doubtful": "parameters: [{name: KEYSTORE_PIN, default: hunter2hunter2}]",
		"marked":   "parameters: [{name: A, default: hunter2}], environment: [{key: A, value: '', secret: true}]",
	} {
		t.Run(name, func(t *testing.T) {
			dir := directoryWith(t, map[string]string{"a.yaml": oneJob(plainJob + ", " + keys)})
			_, jobs, diags := Pack([]string{dir}, Sources{})
			require.Empty(t, diags, "diagnostics of Pack")
			cfg, _ := Load(Sources{Dirs: []string{dir}, Explain: true})
			shown, err := json.Marshal([]any{cfg.Explanation, jobs[0].Settings})
			require.NoError(t, err)
			assert.NotContains(t, string(shown), hunter, "explanation and definition")
			if len(cfg.Jobs[0].Environment[0].Secrets()) == 0 {
				t.Error("the default is not masked in output")
			}
		})
	}
}
