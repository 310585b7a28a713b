package command

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// applyingAgent starts an agent with a job of its own that accepts some keys. It returns the environment for
// commands, and the file of signers.
func applyingAgent(t *testing.T, keys ...string) (env map[string]string, signers string) {
	t.Helper()
	signers = filepath.Join(t.TempDir(), "signers")
	if err := os.WriteFile(signers, []byte(testutil.PublicKeys(t, keys...)), 0o600); err != nil {
		t.Fatal(err)
	}
	return runningAgent(t, "dataDir: "+t.TempDir()+"\napply: {signers: "+signers+"}\njobs: [{name: own, command: x, schedule: '0 3 1 1 * 2098'}]\n"), signers
}

// runApply runs the command at the real time, which signatures need, with some input.
func runApply(env map[string]string, input string, args ...string) result {
	var out, err bytes.Buffer
	code := Run(append([]string{"apply"}, args...), base.Env{
		Stdin: strings.NewReader(input), Stdout: &out, Stderr: &err, Now: time.Now,
		Getenv: func(name string) string { return env[name] }, Terminal: func(io.Writer) bool { return false },
	})
	return result{code, out.String(), err.String()}
}

const (
	oneJob  = "jobs: [{name: one, command: exit 0, schedule: '0 3 1 1 * 2098'}]\n"
	twoJobs = "jobs: [{name: one, command: exit 0, schedule: '0 4 1 1 * 2098'}, {name: two, command: x, after: [one]}]\n"
)

func TestApply(t *testing.T) {
	ann, bob := testutil.SSHKey(t, "ann"), testutil.SSHKey(t, "bob", "-t", "rsa", "-b", "2048")
	env, signers := applyingAgent(t, ann, bob)
	one, two := jobsDir(t, oneJob), jobsDir(t, twoJobs)
	runApply(env, "", "-history").expect(t, base.ExitOK, []string{"No version was applied yet"}, nil)
	runApply(env, "no\n", "-key", ann, one).expect(t, base.ExitFailed, []string{"+ one"}, []string{"Type yes", "cancelled"})
	runApply(env, "", "-key", ann, one).expect(t, base.ExitFailed, []string{"+ one"}, []string{"pass -auto-approve"})
	runApply(env, "yes\n", "-key", ann, "-m", "first \x1b[2J", one).expect(t, base.ExitOK, []string{"1 to add, 0 to change, 0 to remove", "Applied version 1 on a.\n"}, []string{"as version 1"})
	runApply(env, "", "-key", ann, one).expect(t, base.ExitOK, []string{"No changes: version 1"}, nil)
	run(t, env, "plan", "-detailed-exitcode", one).expect(t, base.ExitOK, []string{"No changes"}, nil)
	run(t, env, "job", "run", "-wait", "one").requireCode(t, base.ExitOK)
	run(t, env, "job", "history", "-format=json", "one").expect(t, base.ExitOK, []string{`"version": 1`}, nil)

	// ssh-agent has a key that the node does not accept, and then one that it does.
	env["SSH_AUTH_SOCK"] = testutil.SSHAgent(t, testutil.SSHKey(t, "other"), bob)
	runApply(env, "", "-auto-approve", "-format=json", two).expect(t, base.ExitOK, []string{`"applied": true`, `"action": "add"`}, nil)
	run(t, env, "job", "list").expect(t, base.ExitOK, []string{"own", "one", "two"}, nil)
	runApply(env, "", "-history").expect(t, base.ExitOK, []string{"Cluster ", "bob     SHA256:", `first \x1b[2J`}, nil)

	runApply(env, "", "-auto-approve", "-rollback=1").expect(t, base.ExitFailed, nil, []string{"which is not yours"})
	runApply(env, "", "-auto-approve", "-rollback=9").expect(t, base.ExitFailed, nil, []string{"does not keep version 9"})
	runApply(env, "", "-auto-approve", "-rollback=1", "-signers", signers).expect(t, base.ExitOK, []string{"Applied version 3"}, []string{"cannot show a plan"})
	runApply(env, "", "-auto-approve", "-rollback=2", "-token=admin", "-key", bob+".pub").expect(t, base.ExitOK, []string{"+ two", "Applied version 4"}, []string{"Version 2 was signed"})

	dir := filepath.Join(t.TempDir(), "new")
	runApply(env, "", "-export", dir).expect(t, base.ExitFailed, nil, []string{"admin"})
	runApply(env, "", "-token=admin", "-export", dir).expect(t, base.ExitOK, []string{"Wrote 1 file of version 4"}, nil)
	runApply(env, "", "-token=admin", "-export", dir).expect(t, base.ExitFailed, nil, []string{"not an empty directory"})
	if text, err := os.ReadFile(filepath.Join(dir, "jobs.yaml")); string(text) != twoJobs {
		t.Errorf("exported %q, %v", text, err)
	}

	// Without its signer the version stays, and the same files can be signed again.
	if err := os.WriteFile(signers, []byte(testutil.PublicKeys(t, ann)), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, env, "reload").expect(t, base.ExitOK, []string{"3 jobs"}, []string{""})
	runApply(env, "", "-auto-approve", two).expect(t, base.ExitFailed, nil, []string{"none of the 2 keys in ssh-agent is an accepted signing key"})
	key, err := os.ReadFile(ann)
	if err := errors.Join(err, os.WriteFile(ann, append([]byte("\ufeff"), bytes.ReplaceAll(key, []byte("\n"), []byte("\r\n"))...), 0o600)); err != nil { // as Notepad saves it
		t.Fatal(err)
	}
	runApply(env, "", "-auto-approve", "-key", ann, two).expect(t, base.ExitOK, []string{"No job changes", "Applied version 5"}, nil)
}

func TestApplyFails(t *testing.T) {
	ann, locked := testutil.SSHKey(t, "ann"), testutil.SSHKey(t, "locked", "-N", "passphrase", "-a", "1")
	env, signers := applyingAgent(t, ann, locked)
	one := jobsDir(t, oneJob)
	for _, test := range []struct {
		args []string
		code int
		err  string
	}{
		{nil, base.ExitMisuse, "exactly one of"},
		{[]string{"-key", ann, one, one}, base.ExitFailed, "has the same path"},
		{[]string{"-history", one}, base.ExitMisuse, "exactly one of"},
		{[]string{"-rollback=0"}, base.ExitMisuse, "number of a version"},
		{[]string{"-signers=x", one}, base.ExitMisuse, "requires -rollback"},
		{[]string{"-m", strings.Repeat("x", 501), one}, base.ExitMisuse, "500 characters"},
		{[]string{"-format=json", one}, base.ExitMisuse, "requires -auto-approve"},
		{[]string{"-key", ann, filepath.Join(one, "jobs.yaml")}, base.ExitMisuse, "must be a directory"},
		{[]string{"-address", nobody, one}, base.ExitFailed, "is it running?"},
		{[]string{"-address", runningAgent(t, oneJob)[base.EnvAddress], one}, base.ExitFailed, "no apply section"},
		{[]string{"-cluster=staging", one}, base.ExitFailed, `not in "staging"`},
		{[]string{one}, base.ExitFailed, "SSH_AUTH_SOCK is not set"},
		{[]string{"-key", signers + "x", one}, base.ExitFailed, "-key"},
		{[]string{"-key", filepath.Join(one, "jobs.yaml"), one}, base.ExitFailed, "not an SSH key"},
		{[]string{"-key", locked, one}, base.ExitFailed, "the key has a passphrase"},
		{[]string{"-key", ann + ".pub", one}, base.ExitFailed, "must be in ssh-agent"},
		{[]string{"-key", testutil.SSHKey(t, "other"), one}, base.ExitFailed, "does not accept the key"},
		{[]string{"-key", ann, t.TempDir()}, base.ExitFailed, "has no files"},
		{[]string{"-key", ann, jobsDir(t, "logLevel: debug")}, base.ExitFailed, "belongs to the host"},
		{[]string{"-key", ann, jobsDir(t, strings.Replace(oneJob, "one", "own", 1))}, base.ExitFailed, `has a job "own" in its own configuration`},
		{[]string{"-token=admin", "-export", t.TempDir()}, base.ExitFailed, "no version"},
	} {
		runApply(env, "yes\n", test.args...).expect(t, test.code, nil, []string{test.err})
	}

	missing := jobsDir(t, "defaults: {onFailure: {report: {slack: {url: {fromFile: /does/not/exist}}}}}\n"+oneJob)
	runApply(env, "yes\n", "-key", ann, missing).expect(t, base.ExitFailed, []string{"+ one"}, []string{"node a:", "jobs.yaml:1:", "cannot read the secret file", "nothing has changed"})
	if runtime.GOOS != "windows" {
		if err := os.Chmod(signers, 0o666); err != nil {
			t.Fatal(err)
		}
		run(t, env, "reload").expect(t, base.ExitOK, []string{"1 job"}, []string{"every account on this machine can change this file"})
		runApply(env, "yes\n", "-key", ann, one).expect(t, base.ExitFailed, []string{"+ one"}, []string{"no signing keys are configured"})
	}
	var status api.ApplyStatus
	runApply(env, "", "-history", "-format=json").decode(t, &status)
	assert.True(t, status.Enabled, "apply should be enabled")
	assert.Zero(t, status.Version, "version after the failed attempts")
}

// An agent could offer any files as an earlier version, to have them signed.
func TestRollbackDoesNotTrustTheAgent(t *testing.T) {
	ann := testutil.SSHKey(t, "ann")
	env, _ := applyingAgent(t, ann)
	for _, jobs := range []string{oneJob, twoJobs} {
		runApply(env, "", "-auto-approve", "-key", ann, jobsDir(t, jobs)).expect(t, base.ExitOK, []string{"Applied"}, nil)
	}
	for want, edit := range map[string]func(*api.ApplyStatus){
		"were signed as version 2":   func(s *api.ApplyStatus) { s.Versions[1].Bundle = s.Versions[0].Bundle },
		"signed as version 1 of the": func(s *api.ApplyStatus) { s.Cluster = "other" },
		"signature is not valid":     func(s *api.ApplyStatus) { s.Versions[1].Statement += " " },
		"do not match the signed":    func(*api.ApplyStatus) {},
	} {
		var status api.ApplyStatus
		if err := json.Unmarshal([]byte(runApply(env, "", "-history", "-format=json").out), &status); err != nil {
			t.Fatal(err)
		}
		edit(&status)
		address := serve(t, map[string]any{"/apply": status, "/config/jobs": api.Definitions{}, "/apply/versions/1": api.Bundle{Content: []byte("other")}})
		runApply(env, "yes\n", "-address", address, "-key", ann, "-rollback=1").expect(t, base.ExitFailed, nil, []string{want})
	}
}

func TestApplyNamesWhatItLeavesOut(t *testing.T) {
	key := testutil.SSHKey(t, "ann")
	env, _ := applyingAgent(t, key)
	dir := jobsDir(t, oneJob)
	testutil.Must(t, os.Rename(jobsDir(t, twoJobs), filepath.Join(dir, "shop")))
	note := []string{filepath.Join("shop", "jobs.yaml") + ": note: the jobs of this file are not applied"}
	run(t, nil, "validate", "-strict", "-bundle", dir).expect(t, base.ExitOK, []string{"Valid: 1 job"}, note)
	runApply(env, "", "-auto-approve", "-key", key, dir).expect(t, base.ExitOK, []string{"Applied version 1"}, note)
}

func TestApplyDryRun(t *testing.T) {
	key := testutil.SSHKey(t, "ann")
	env, _ := applyingAgent(t, key)
	good := jobsDir(t, oneJob)
	bad := jobsDir(t, "defaults: {environment: [{key: A, fromFile: /does/not/exist}]}\n"+oneJob)
	runApply(env, "", "-dry-run", "-key", key, good).expect(t, base.ExitOK, []string{"+ one", "the jobs load on a."}, nil)
	runApply(env, "", "-dry-run", "-key", key, "-format=json", good).expect(t, base.ExitOK, []string{`"applied": false`, `"passed": true`}, nil)
	runApply(env, "", "-dry-run", "-key", key, bad).expect(t, base.ExitFailed, []string{"+ one"}, []string{"/does/not/exist", "would be rejected"})
	runApply(env, "", "-dry-run", "-history").expect(t, base.ExitMisuse, nil, []string{"require a directory"})
	runApply(env, "", "-history").expect(t, base.ExitOK, []string{"No version was applied yet"}, nil)
}

func TestApplyKeepsToItsProject(t *testing.T) {
	key := testutil.SSHKey(t, "ann")
	env, _ := applyingAgent(t, key)
	apply := func(args ...string) result { return runApply(env, "", append(args, "-auto-approve", "-key", key)...) }
	unnamed := jobsDir(t, oneJob)
	shop := jobsDir(t, "project: shop\n"+oneJob)
	apply(unnamed).expect(t, base.ExitOK, []string{"Applied version 1"}, nil)
	apply(jobsDir(t, "project: ops\n"+oneJob)).expect(t, base.ExitOK, []string{"Applied version 2"}, nil)
	apply(jobsDir(t, "project: ops\n"+twoJobs)).expect(t, base.ExitOK, []string{"Applied version 3"}, nil)

	apply(shop).expect(t, base.ExitFailed, nil, []string{`the current project is "ops", and these files name "shop"`})
	apply(unnamed).expect(t, base.ExitFailed, nil, []string{"these files name none"})
	run(t, env, "plan", shop).expect(t, base.ExitOK, []string{"- two"}, []string{"warning: the applied jobs belong to another project"})
	// This token cannot read the files of version 1, so the agent must refuse them.
	apply("-rollback=1").expect(t, base.ExitFailed, nil, []string{"request failed: the applied jobs belong to another project"})

	apply(shop, "-replace-project").expect(t, base.ExitOK, []string{"- two", "Applied version 4"}, nil)
	run(t, nil, "job", "try", "-config-dir", shop, "one").expect(t, base.ExitOK, nil, []string{"success"})
}

func TestApplyPrintsEachWarningOnce(t *testing.T) {
	key := testutil.SSHKey(t, "ann")
	env, _ := applyingAgent(t, key)
	for _, mode := range []string{"-dry-run", "-auto-approve"} {
		r := runApply(env, "", mode, "-key", key, jobsDir(t, oddJobs))
		r.requireCode(t, base.ExitOK)
		assert.Equal(t, 1, strings.Count(r.err, "is the whole week"), "warnings with %s in:\n%s", mode, r.err)
	}
}
