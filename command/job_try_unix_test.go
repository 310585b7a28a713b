//go:build unix

package command

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// triedDir returns a directory with the job "it", beside a job that this machine could not run.
func triedDir(t *testing.T, keys string) string {
	t.Helper()
	return jobsDir(t, `
jobs:
  - {name: other, schedule: "@daily", command: x, user: no-such-account, env_file: /does/not/exist}
  - {name: it, schedule: "@daily", `+keys+"}\n")
}

func TestJobTry(t *testing.T) {
	t.Setenv("OF_THE_TERMINAL", "set")
	const mail = "{report: {mail: {from: a@example.com, to: b@example.com, smtpHost: 127.0.0.1, smtpPort: 1, body: '{{ stdout }}'}}}"
	for name, test := range map[string]struct {
		keys     string
		options  []string
		code     int
		out, err string
	}{
		"bare environment":          {keys: `command: 'echo "[$OF_THE_TERMINAL] $YACRON2_FIRING"'`, out: "[] 2026-03-01T12:00:00Z\n", err: "success"},
		"inherited":                 {keys: "command: echo $OF_THE_TERMINAL", options: []string{"-inherit"}, out: "set\n"},
		"directory":                 {keys: "command: pwd, workingDirectory: /usr", out: "/usr\n"},
		"parameter":                 {keys: "command: echo $P, parameters: [{name: P}]", options: []string{"-set", "P=v"}, out: "v\n"},
		"unknown parameter":         {keys: "command: echo ran", options: []string{"-set", "P=v"}, code: base.ExitFailed, err: "no parameters"},
		"secret":                    {keys: "command: echo $TOKEN, environment: [{key: TOKEN, value: long-enough}]", out: "***\n"},
		"of other nodes":            {keys: "command: echo ran, nodes: [elsewhere], enabled: false", out: "ran\n"},
		"exit code":                 {keys: "command: exit 3", code: 3, err: "exited with code 3"},
		"standard error":            {keys: "command: echo oops >&2, failsWhen: {producesStderr: true}", code: base.ExitFailed, err: "wrote to standard error"},
		"uncaptured":                {keys: "command: echo a; echo oops >&2, captureStdout: false, failsWhen: {producesStdout: true}", out: "a\n", err: "oops"},
		"time limit":                {keys: "command: exec sleep 600, executionTimeout: 0.01", code: base.ExitFailed, err: "timed out"},
		"retries":                   {keys: "command: echo ran; false, onFailure: {retry: {maximumRetries: 2}}", code: base.ExitFailed, out: "ran\n", err: "up to 2 times"},
		"not yet":                   {keys: "command: exit 1, poll: {every: 1m, for: 4h}", code: base.ExitFailed, err: `every 1m for up to 4h: "not yet"`},
		"failed poll":               {keys: "command: exit 2, poll: {every: 1m, for: 4h}", code: 2, err: "code 2\nWould send"},
		"unused values":             {keys: "command: echo A=1 >$YACRON2_OUTPUT", err: "no step names this job"},
		"missing account":           {keys: "command: echo ran, user: no-such-account, enabled: false", code: base.ExitFailed, err: "cannot run here"},
		"mail":                      {keys: "command: echo a, captureStdout: true, onSuccess: " + mail, out: "a\n", err: "onSuccess: mail"},
		"mail with stored output":   {keys: "command: echo a, onSuccess: " + strings.Replace(mail, "stdout", "stdout or \"\"", 1), out: "a\n", err: "onSuccess: mail"},
		"mail without a body":       {keys: "command: exit 0, captureStdout: true, onSuccess: " + mail, err: "no report"},
		"report without its secret": {keys: "command: exit 0, onSuccess: {report: {slack: {url: {fromFile: /does/not/exist}}}}", err: "slack, which would fail"},
		"missing path":              {keys: "command: echo ran", options: []string{"more.yaml"}, code: base.ExitFailed, err: "more.yaml"},
	} {
		t.Run(name, func(t *testing.T) {
			args := append([]string{"job", "try", "-config-dir", triedDir(t, test.keys), "it"}, test.options...)
			got := run(t, nil, args...)
			got.requireCode(t, test.code)
			assert.Equal(t, test.out, got.out, "standard output")
			assert.Contains(t, got.err, test.err, "standard error")
		})
	}
}

func TestJobTryPassesValuesByHand(t *testing.T) {
	dir := jobsDir(t, `
jobs:
  - {name: load, schedule: "@daily", command: echo ROWS=42 >>$YACRON2_OUTPUT}
  - {name: announce, after: load, command: echo $ROWS, parameters: [{name: ROWS, from: load, required: true}]}
`)
	run(t, nil, "job", "try", "-config-dir", dir, "load").expect(t, base.ExitOK, nil, []string{"Wrote       ROWS=42\n"})
	run(t, nil, "job", "try", "-config-dir", dir, "announce", "-set", "ROWS=7").expect(t, base.ExitOK, []string{"7\n"}, []string{"success"})
}

func TestJobTryRecordsAndSendsNothing(t *testing.T) {
	data := t.TempDir()
	dir := jobsDir(t, "dataDir: "+data+`
onProblem: {report: {shell: {command: touch `+data+`/sent}}}
jobs: [{name: it, schedule: manual, command: exit 1, onFailure: {report: {shell: {command: touch `+data+`/sent}}}}]`)
	run(t, nil, "job", "try", "-config-dir", dir, "it").expect(t, base.ExitFailed, nil, []string{"onFailure: shell", "onProblem (if the failure lasts): shell"})
	if files, _ := os.ReadDir(data); len(files) > 0 {
		t.Errorf("the trial has left %v", files)
	}
}

func TestJobTryPrintsTheEnvironment(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	testutil.Must(t, os.WriteFile(file, []byte("abc"), 0o600))
	dir := triedDir(t, "command: exit 1, maskSecrets: false, environment: [{key: SHORT, fromFile: "+file+"}, "+
		"{key: DB, value: 'postgres://app:long-enough@db/x'}, {key: COLOUR, value: green}]")
	want := []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n", "COLOUR=green\n", "SHORT=***\n", "DB=postgres://app:***@db/x\n", "YACRON2_JOB_NAME=it\n"}
	run(t, nil, "job", "try", "-env", "-config-dir", dir, "it").expect(t, base.ExitOK, want, nil)
}

func TestJobTryMasksARenamedSecret(t *testing.T) {
	t.Setenv("DB_PASSWORD", "long-enough")
	dir := triedDir(t, `command: 'echo "$LOGIN [$DB_PASSWORD]"', environment: [{key: LOGIN, fromEnvVar: DB_PASSWORD}]`)
	run(t, nil, "job", "try", "-env", "-config-dir", dir, "it").expect(t, base.ExitOK, []string{"LOGIN=***\n"}, nil)
	run(t, nil, "job", "try", "-config-dir", dir, "it").expect(t, base.ExitOK, []string{"*** []\n"}, []string{"success"})
}

func TestJobTryRunsACrontabEntry(t *testing.T) {
	account, err := user.Current()
	testutil.Must(t, err)
	spool := t.TempDir()
	testutil.Must(t, os.WriteFile(filepath.Join(spool, account.Username), []byte("@daily cat%its input\n"), 0o600))
	dir := jobsDir(t, "crontabs: {users: "+spool+"}")
	name := account.Username + ":cat"
	run(t, nil, "job", "try", "-config-dir", dir, "unknown").expect(t, base.ExitFailed, nil, []string{"its jobs: " + name})
	run(t, nil, "job", "try", "-config-dir", dir, name).expect(t, base.ExitOK, []string{"its input"}, []string{"success"})
}

func TestInterruptedJobTryEndsTheJob(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "job", "try", "-config-dir", triedDir(t, "command: echo begun; exec sleep 600"), "it")
	cmd.Env = append(os.Environ(), asProgram+"=1")
	var verdict strings.Builder
	cmd.Stderr = &verdict
	output, err := cmd.StdoutPipe()
	testutil.Must(t, err)
	testutil.Must(t, cmd.Start())
	_, err = bufio.NewReader(output).ReadString('\n')
	testutil.Must(t, err)

	testutil.Must(t, cmd.Process.Signal(os.Interrupt))
	err = cmd.Wait()
	assert.Equal(t, base.ExitInterrupted, cmd.ProcessState.ExitCode(), "exit code (%v); stderr: %s", err, &verdict)
	assert.Contains(t, verdict.String(), "cancelled", "standard error")
}

func TestJobTryStartsWhereTheAgentWould(t *testing.T) {
	dir := triedDir(t, "command: pwd")
	t.Chdir("/usr")
	run(t, nil, "job", "try", "it", dir).expect(t, base.ExitOK, []string{"/usr\n"}, []string{"success"})
	run(t, nil, "job", "try", dir, "it").expect(t, base.ExitMisuse, nil, []string{"the job comes first: yacron2 job try it " + dir})

	for _, args := range [][]string{{"job", "try", "it"}, {"job", "try", "it", dir}} {
		var out strings.Builder
		env := testEnv(nil, &out, io.Discard)
		env.ConfigDirs = []string{dir}
		assert.Equal(t, base.ExitOK, Run(args, env), "exit code of %s", args)
		assert.Equal(t, "/\n", out.String(), "directory of the service's job with %s", args)
	}
}

func TestBundleOptionReadsDirectoriesAsOne(t *testing.T) {
	t.Chdir(t.TempDir())
	envFile, err := filepath.Abs("app.env")
	testutil.Must(t, err)
	for name, text := range map[string]string{
		"shared/orders.yaml": `include: [_site.yaml]
jobs:
  - {name: export, schedule: "0 2 * * *", script: export.sh, files: [site.txt], env_file: ` + envFile + `}
  - {name: other, schedule: "0 3 * * *", command: x, user: no-such-account, env_file: /does/not/exist}`,
		"shared/export.sh":   `echo "$DB_HOST $MODE $(cat "$YACRON2_FILES/site.txt")"`,
		"staging/_site.yaml": "project: shop\ndefaults: {environment: {DB_HOST: staging-db}}",
		"staging/site.txt":   "one",
		"app.env":            "MODE=test",
	} {
		testutil.Must(t, os.MkdirAll(filepath.Dir(name), 0o700))
		testutil.Must(t, os.WriteFile(name, []byte(text), 0o600))
	}
	run(t, nil, "job", "try", "-bundle", "export", "shared", "staging").expect(t, base.ExitOK, []string{"staging-db test one\n"}, []string{"success"})
	run(t, nil, "job", "try", "-bundle", "other", "shared", "staging").expect(t, base.ExitFailed, nil, []string{"env_file /does/not/exist"})
	run(t, nil, "next", "-bundle", "shared", "staging").expect(t, base.ExitOK, []string{"export", "other"}, nil)

	shown := run(t, nil, "config", "show", "-bundle", "shared", "staging")
	shown.expect(t, base.ExitOK, []string{"staging/_site.yaml:2", "shared/orders.yaml:3"}, nil)
	assert.NotContains(t, shown.out, "history.", "the settings of a host should not be shown")

	run(t, nil, "next", "-bundle").expect(t, base.ExitMisuse, nil, []string{"-bundle requires one or more directories"})
	run(t, nil, "next", "-bundle", "shared", "absent").expect(t, base.ExitFailed, nil, []string{"cannot read this directory"})
}

func TestJobTryPassesOnStandardOutputByteForByte(t *testing.T) {
	const dump = "\x1f\x8b\x00Gr\xfcn\r\n\nlonger than the limit\xff"
	file := filepath.Join(t.TempDir(), "dump")
	require.NoError(t, os.WriteFile(file, []byte(dump), 0o600))
	dir := triedDir(t, "maxLineLength: 10, command: cat "+file)
	assert.Equal(t, dump, run(t, nil, "job", "try", "-config-dir", dir, "it").out)
}
