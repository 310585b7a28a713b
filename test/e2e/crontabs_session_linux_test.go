package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Jobs of crontabs get the limits, the umask and the expiry of their account, and edits apply without a
// reload. The agent has its own /etc in a mount namespace.
func TestCrontabJobsGetTheirSession(t *testing.T) {
	t.Parallel()
	testutil.Namespaces(t)
	etc := publicDir(t)
	mkdir(t, 0o755, etc, "pam.d")
	mkdir(t, 0o755, mkdir(t, 0o755, etc, "security"), "limits.d")
	for name, text := range map[string]string{
		"debian_version":       "13.0\n",
		"passwd":               "root:x:0:0::/:/bin/sh\nalice:x:61001:61001::/:/bin/sh\n",
		"group":                "root:x:0:\nalice:x:61001:\nstaff:x:50:alice\n",
		"shadow":               "alice:*:1::::::\n",
		"login.defs":           "UMASK 027\n",
		"pam.d/cron":           "account required pam_unix.so\nsession optional pam_umask.so\nsession required pam_limits.so\n",
		"security/limits.conf": "@staff hard nofile 300\nalice - priority 19\n",
		"crontab":              "MAILTO=\"\"\n0 0 1 1 * alice echo $(id -u) $(umask) $(ulimit -Sn) $(ulimit -Hn) $(nice)\n",
	} {
		write(t, filepath.Join(etc, name), text, 0o644)
	}
	a := newAlone(t, testcluster.Options{})
	a.WriteFile("crontabs.yaml", "crontabs: {system: [/etc/crontab]}\n")
	a.Prepare = func(cmd *exec.Cmd) {
		cmd.Args = append([]string{"unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc && ulimit -Sn 200 && exec "$@"`, etc, cmd.Path}, cmd.Args[1:]...)
		cmd.Path, _ = exec.LookPath("unshare") // it ran above
	}
	a.begin()
	output := func() string { a.run("crontab:echo"); return strings.Join(a.output("crontab:echo"), "\n") }
	if got, want := output(), "61001 0007 200 300 19"; got != want {
		t.Errorf("%q, want %q", got, want)
	}

	write(t, filepath.Join(etc, "security/limits.d/new.conf"), "alice soft nofile 100\n", 0o644)
	testcluster.Eventually(t, "the new limit", func() error { return testcluster.Expect("output", output(), "61001 0007 100 300 19") })

	write(t, filepath.Join(etc, "shadow+"), "alice:*:1:::::1:\n", 0o600)
	if err := os.Rename(filepath.Join(etc, "shadow+"), filepath.Join(etc, "shadow")); err != nil {
		t.Fatal(err)
	}
	testcluster.Eventually(t, "a refused start", func() error {
		before := len(a.runs("crontab:echo"))
		_ = a.Client.Start(t.Context(), "crontab:echo") // the record tells
		last := a.awaitRuns("crontab:echo", before+1)[before]
		return testcluster.Expect("notes", strings.Join(last.Notes, "\n"), "not started: the account alice expired on 1970-01-02")
	})
}

// Bytes that are not UTF-8 reach the shell unchanged, and the API still answers.
func TestCrontabInLatin1(t *testing.T) {
	t.Parallel()
	testutil.Root(t)
	file := filepath.Join(publicDir(t), "crontab")
	write(t, file, "# M\xfcller\nMAILTO=\"\"\nV=\xe4\n0 0 1 1 * root printf \xfc$V | od -An -tx1; echo \xdf\n", 0o644)
	a := newAlone(t, testcluster.Options{})
	a.WriteFile("crontabs.yaml", "crontabs: {system: ["+file+"]}\n")
	a.begin()
	a.run("crontab:printf")
	if got := strings.Join(strings.Fields(strings.Join(a.output("crontab:printf"), " ")), " "); got != "fc e4 \ufffd" {
		t.Errorf("output %q", got)
	}
	job, err := a.Client.Job(t.Context(), "crontab:printf")
	require.NoError(t, err)
	const start = "printf \ufffd$V"
	assert.True(t, strings.HasPrefix(job.Command, start), "the command %q should start with %q", job.Command, start)
}
