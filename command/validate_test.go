package command

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/deploy"
)

const goodJobs = `jobs:
  - name: backup
    command: echo done
    schedule: "0 3 * * *"
`

const badJobs = `jobs:
  - name: backup
    comand: echo done
    schedule: "61 3 * * *"
`

// oddJobs cause a warning, because sun-sun is the whole week.
const oddJobs = `jobs:
  - name: odd
    command: echo done
    schedule: "0 3 * * sun-sun"
`

// configDir writes files into a new folder.
func configDir(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// validateJSON runs validate with -format=json and reads its result.
func validateJSON(t *testing.T, code int, args ...string) deploy.Validation {
	t.Helper()
	r := run(t, nil, append([]string{"validate", "-format=json"}, args...)...)
	r.expect(t, code, []string{"{"}, nil)
	var v deploy.Validation
	r.decode(t, &v)
	return v
}

func TestValidateGood(t *testing.T) {
	dir := configDir(t, map[string]string{"a.yaml": goodJobs})
	file := filepath.Join(dir, "a.yaml")
	v := validateJSON(t, base.ExitOK, dir)
	assert.True(t, v.Valid, "the configuration should be valid")
	assert.Zero(t, v.Errors, "errors among %v", v.Diagnostics)
	assert.Zero(t, v.Warnings, "warnings among %v", v.Diagnostics)
	assert.Equal(t, 1, v.Jobs, "jobs")
	assert.Regexp(t, "^v1:", string(v.JobSetID), "job-set ID")
	assert.NotNil(t, v.Diagnostics, "diagnostics should be a list, not null")
	for _, args := range [][]string{{dir}, {file}, {"-config-dir", dir}, {"-config-file", file}, {"-strict", dir}} {
		run(t, nil, append([]string{"validate"}, args...)...).
			expect(t, base.ExitOK, []string{"Valid: 1 job, job set " + string(v.JobSetID) + "\n"}, nil)
	}
	for _, args := range [][]string{{"validate", "-job-set-id", dir}, {"--job-set-id", "-c", dir}} {
		if r := run(t, nil, args...); r.code != base.ExitOK || r.out != string(v.JobSetID)+"\n" {
			t.Errorf("%q printed %q with exit code %d", args, r.out, r.code)
		}
	}
	run(t, nil, "-v", "-c", dir).expect(t, base.ExitOK, []string{"Valid: "}, []string{"hint: "})
}

// A folder without files is valid, but probably a mistake.
func TestValidateNothing(t *testing.T) {
	const hint = "hint: no jobs found"
	empty := t.TempDir()
	if err := os.WriteFile(filepath.Join(empty, "jobs.yaml.txt"), []byte("jobs: []"), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, nil, "validate", empty).expect(t, base.ExitOK, []string{"Valid: 0 jobs"}, []string{hint, ".yaml, .yml, .hcl or .crontab"})
	if r := run(t, nil, "validate", "-job-set-id", empty); strings.Contains(r.out+r.err, hint) {
		t.Errorf("a script is told: %q", r.err)
	}
}

func TestValidateBad(t *testing.T) {
	dir := configDir(t, map[string]string{"a.yaml": badJobs, "b.yaml": "jobs: 5\n", "c.yaml": oddJobs})
	r := run(t, nil, "validate", dir)
	r.expect(t, base.ExitFailed, nil, []string{
		filepath.Join(dir, "a.yaml") + ":3:5: error: ", "comand", "command", "  3 |     comand: ***\n", "^\n",
		filepath.Join(dir, "b.yaml") + ":1:", "error: not valid: ",
	})
	v := validateJSON(t, base.ExitFailed, dir)
	assert.False(t, v.Valid, "the configuration should be invalid")
	assert.GreaterOrEqual(t, v.Errors, 2, "errors among %v", v.Diagnostics)
	assert.Zero(t, v.Jobs, "jobs")
	assert.Empty(t, v.JobSetID, "job-set ID")
	found := false
	for _, d := range v.Diagnostics {
		found = found || (d.File == filepath.Join(dir, "a.yaml") && d.Line == 3 && d.Column == 5)
	}
	if !found {
		t.Errorf("the position is lost: %+v", v.Diagnostics)
	}
	run(t, nil, "validate", "-job-set-id", dir).expect(t, base.ExitFailed, nil, []string{"error: not valid: "})
	run(t, nil, "-v", "-c", dir).expect(t, base.ExitFailed, nil, []string{"hint: ", "error: not valid: "})
}

func TestValidateWarnings(t *testing.T) {
	dir := configDir(t, map[string]string{"a.yaml": oddJobs})
	run(t, nil, "validate", dir).expect(t, base.ExitOK, []string{"Valid, with 1 warning: 1 job, job set v1:"}, []string{"a.yaml:4:", "warning: "})
	run(t, nil, "validate", "-strict", dir).expect(t, base.ExitFailed, nil, []string{"warning: ", "error: not valid: 0 errors, 1 warning\n"})

	v := validateJSON(t, base.ExitOK, dir)
	assert.True(t, v.Valid, "a warning should not make the configuration invalid")
	assert.Equal(t, 1, v.Warnings, "warnings")
	assert.Len(t, v.Diagnostics, 1, "diagnostics")

	strict := validateJSON(t, base.ExitFailed, "-strict", dir)
	assert.False(t, strict.Valid, "with -strict, a warning should make the configuration invalid")
	assert.Equal(t, 1, strict.Warnings, "warnings with -strict")
	assert.Equal(t, 1, strict.Jobs, "jobs with -strict")
}

// Several sources form one configuration.
func TestValidateTogether(t *testing.T) {
	a, b := configDir(t, map[string]string{"a.yaml": goodJobs}), configDir(t, map[string]string{"b.yaml": oddJobs})
	if v := validateJSON(t, base.ExitOK, "-config-dir", a, filepath.Join(b, "b.yaml")); v.Jobs != 2 {
		t.Errorf("%d jobs", v.Jobs)
	}
	v := validateJSON(t, base.ExitFailed, a, filepath.Join(a, "a.yaml"), configDir(t, map[string]string{"again.yaml": goodJobs}))
	if v.Valid {
		t.Error("a job name that occurs twice is valid")
	}
}

func TestValidateMissing(t *testing.T) {
	none := filepath.Join(t.TempDir(), "none")
	for _, args := range [][]string{{none}, {"-config-dir", none}, {"-config-file", none}} {
		run(t, nil, append([]string{"validate"}, args...)...).expect(t, base.ExitFailed, nil, []string{none, "error: not valid: 1 error"})
	}
	run(t, nil, "validate").expect(t, base.ExitFailed, nil, []string{
		"error: no configuration found: neither /does/not/exist nor /does/not/exist.d exists", "hint: specify it with -config-dir",
	})
}

func TestValidateListen(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	dir := configDir(t, map[string]string{"a.yaml": goodJobs, "web.yaml": "web:\n  listen:\n    - http://" + l.Addr().String() +
		"\n    - unix:///does/not/exist/s\n  authToken:\n    fromEnvVar: YACRON2_TEST_UNSET\n"})
	if v := validateJSON(t, base.ExitOK, dir); !v.Valid {
		t.Errorf("without -check-listen: %+v", v)
	}
	run(t, nil, "validate", "-check-listen", dir).expect(t, base.ExitFailed, nil,
		[]string{"error: web token", "YACRON2_TEST_UNSET", l.Addr().String(), "address already in use", "/does/not/exist/s", "not valid: 3 errors, 1 warning"})
	v := validateJSON(t, base.ExitFailed, "-check-listen", dir)
	assert.False(t, v.Valid, "with -check-listen, the configuration should be invalid")
	assert.Equal(t, 3, v.Errors, "errors among %v", v.Diagnostics)
	assert.Len(t, v.Diagnostics, 4, "diagnostics")
	assert.Empty(t, v.JobSetID, "job-set ID")

	fine := configDir(t, map[string]string{"a.yaml": goodJobs, "web.yaml": "web:\n  listen:\n    - http://127.0.0.1:0\n  authToken: {value: x}\n"})
	run(t, nil, "validate", "-check-listen", fine).expect(t, base.ExitOK, []string{"Valid: 1 job"}, nil)
	run(t, nil, "validate", "-check-listen", configDir(t, map[string]string{"a.yaml": goodJobs})).expect(t, base.ExitOK, []string{"Valid: 1 job"}, nil)
}

func TestValidateBundle(t *testing.T) {
	const chain = goodJobs + "  - {name: check, after: backup, command: x, user: absent, env_file: /absent/a.env}\n"
	for _, c := range []struct {
		file, text string
		code       int
	}{
		{"a.yaml", chain, base.ExitOK},
		{"a.yaml", "jobs: []", base.ExitOK},
		{"a.hcl", "jobs = []", base.ExitOK},
		{"a.yaml", goodJobs + "dataDir: /data", base.ExitFailed},
		{"a.yaml", "", base.ExitFailed},
		{"a.yaml", "jobs:", base.ExitFailed},
		{"a.yaml", "defaults: {shell: sh}", base.ExitFailed},
		{"a.hcl", "# nothing", base.ExitFailed},
		{"a.crontab", "MAILTO=root", base.ExitFailed},
	} {
		r := run(t, nil, "validate", "-bundle", "-strict", configDir(t, map[string]string{c.file: c.text}))
		assert.Equal(t, c.code, r.code, "exit code for %s with %q; stderr: %s", c.file, c.text, r.err)
	}
	run(t, nil, "validate", "-bundle").expect(t, base.ExitMisuse, nil, []string{"one or more directories"})
}

func TestCertificatesWithByteOrderMark(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds := func(args ...string) {
		t.Helper()
		run(t, nil, args...).requireCode(t, base.ExitOK)
	}
	saveAsOnWindows := func(names ...string) {
		for _, name := range names {
			text, readErr := os.ReadFile(name)
			saved := "\ufeff" + strings.ReplaceAll(string(text), "\n", "\r\n")
			if err := errors.Join(readErr, os.WriteFile(name, []byte(saved), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
	}
	succeeds("tls", "ca", "create")
	saveAsOnWindows("ca.pem", "ca-key.pem")
	succeeds("tls", "cert", "create", "-name", "a")
	saveAsOnWindows("a.pem", "a-key.pem")
	const cluster = "cluster: {listen: 'a:1', peers: [], tls: {ca: ca.pem, cert: a.pem, key: a-key.pem}}"
	succeeds("validate", "-strict", configDir(t, map[string]string{"a.yaml": cluster}))
	succeeds("job", "list", "-ca-file", "ca.pem", "-address", serve(t, map[string]any{"/jobs": someJobs()}))
}

func TestStrictAcceptsJobsBehindALimit(t *testing.T) {
	jobs := "jobs:\n"
	for _, name := range "abcdefghijkl" {
		jobs += "- {name: " + string(name) + ", schedule: '0 1 * * *', command: x}\n"
	}
	run(t, nil, "validate", "-strict", "-bundle", jobsDir(t, jobs)).expect(t, base.ExitFailed, nil, []string{"start at the same instant"})
	limited := jobsDir(t, "limits: {db: 3}\ndefaults: {uses: [db]}\n"+jobs)
	run(t, nil, "validate", "-strict", "-bundle", limited).expect(t, base.ExitOK, []string{"Valid: 12 jobs"}, nil)
}

func TestValidateNamesTheDefaultDirectoryThatItHasNotRead(t *testing.T) {
	stray := configDir(t, map[string]string{"stray.yaml": goodJobs})
	secrets := configDir(t, map[string]string{"slack-url": "https://hooks.example.org/secret"})
	service := configDir(t, map[string]string{"jobs.yaml": goodJobs})
	validate := func(first string, args ...string) result {
		var out, err strings.Builder
		env := testEnv(nil, &out, &err)
		env.ConfigDirs = []string{first, service}
		code := Run(append([]string{"validate"}, args...), env)
		return result{code, out.String(), err.String()}
	}
	valid := []string{"Valid: 1 job"}

	warning := "warning: reading only " + stray + ", although " + service + " has configuration files too"
	validate(stray).expect(t, base.ExitOK, valid, []string{warning, "-config-dir " + service})
	validate(stray, stray).expect(t, base.ExitOK, valid, nil)
	validate(secrets).expect(t, base.ExitOK, valid, nil)
}
