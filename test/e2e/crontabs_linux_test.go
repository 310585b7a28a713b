package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// publicDir returns a folder that all accounts can read.
func publicDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "y2-crontabs-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

// mkdir creates a directory with exactly the given mode.
func mkdir(t *testing.T, mode os.FileMode, path ...string) string {
	t.Helper()
	dir := filepath.Join(path...)
	if err := os.Mkdir(dir, mode); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(dir, mode); err != nil {
		t.Fatal(err)
	}
	return dir
}

// An agent replaces cron: users, variables, directories, standard input and mail behave as in cron,
// and edits apply immediately.
func TestAgentReplacesCron(t *testing.T) {
	t.Parallel()
	testutil.Root(t)
	dir := publicDir(t)
	packages, users, programs, mails := mkdir(t, 0o755, dir, "cron.d"), mkdir(t, 0o700, dir, "crontabs"), mkdir(t, 0o755, dir, "bin"), mkdir(t, 0o777, dir, "mails")
	write(t, filepath.Join(programs, "sendmail"), "#!/bin/sh\n"+
		`f=$(mktemp `+mails+`/tmp.XXXXXX); { echo "as $(id -un): $*"; cat; } > "$f"; mv "$f" "$f.mail"`+"\n", 0o755)
	write(t, filepath.Join(dir, "crontab"), "SHELL=/bin/sh\nPATH=/usr/sbin:/usr/bin:/sbin:/bin\nMAILTO=ops@example.org,root\n"+
		"0 0 1 1 * nobody id -un; echo \"$SHELL $LOGNAME $HOME $PATH ${SECRET-unset}\" >&2; cat%first%second\n"+
		"@reboot root echo booted >> "+dir+"/boots\n", 0o644)
	write(t, filepath.Join(packages, "bad"), "0 0 1 1 * nobody true\n", 0o666)
	if err := syscall.Mkfifo(filepath.Join(packages, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	foreign := filepath.Join(packages, "foreign")
	write(t, foreign, "0 0 1 1 * root id\n", 0o644)
	if err := os.Chown(foreign, 65534, 65534); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(users, "root"), "HOME=/usr\nMAILTO=\"\"\n0 0 1 1 * pwd\n", 0o600)

	a := newAlone(t, testcluster.Options{})
	a.WriteFile("crontabs.yaml", "crontabs: {system: ["+dir+"/crontab, "+packages+"], users: "+users+"}\n")
	a.Prepare = func(cmd *exec.Cmd) {
		cmd.Dir = "/"
		cmd.Env = append(os.Environ(), "YACRON2_SENDMAIL="+filepath.Join(programs, "sendmail"), "SECRET=of the agent")
	}
	a.begin()

	a.run("crontab:id")
	want := []string{"nobody", "/bin/sh nobody /nonexistent /usr/sbin:/usr/bin:/sbin:/bin unset", "first", "second"}
	if got := a.output("crontab:id"); !slices.Equal(got, want) {
		t.Errorf("output %q, want %q", got, want)
	}
	a.run("root:pwd")
	if got := a.output("root:pwd"); !slices.Equal(got, []string{"/usr"}) {
		t.Errorf("HOME=/usr starts in %q", got)
	}
	var mail string
	testcluster.Eventually(t, "a mail", func() error {
		found, _ := filepath.Glob(mails + "/*.mail")
		if len(found) == 0 {
			return fmt.Errorf("none")
		}
		text, err := os.ReadFile(found[0])
		mail = string(text)
		return err
	})
	host, _ := os.Hostname()
	host, _, _ = strings.Cut(host, ".")
	for _, part := range []string{"as nobody: ", "\nTo: ops@example.org, root\n", "\nSubject: Cron <nobody@" + host + "> id -un; ",
		"\nX-Cron-Env: <LOGNAME=nobody>\n", "\n\n" + strings.Join(want, "\n") + "\n"} {
		if !strings.Contains(mail, part) {
			t.Errorf("the mail lacks %q:\n%s", part, mail)
		}
	}

	if err := os.Chown(foreign, 0, 0); err != nil { // as the warning says
		t.Fatal(err)
	}
	testcluster.Eventually(t, "the crontab that belongs to root now", func() error {
		_, err := a.Client.Job(t.Context(), "foreign:id")
		return err
	})
	// Replace the file as crontab -e does.
	write(t, filepath.Join(users, "tmp.x"), "MAILTO=\"\"\n0 0 1 1 * echo edited\n", 0o600)
	if err := os.Rename(filepath.Join(users, "tmp.x"), filepath.Join(users, "root")); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "crontab"), "# edited\n@reboot root echo booted >> "+dir+"/boots\n", 0o644)
	testcluster.Eventually(t, "the edited crontabs", func() error {
		jobs, err := a.Client.Jobs(t.Context())
		if err != nil {
			return err
		}
		var names []string
		for _, j := range jobs {
			names = append(names, j.Name)
		}
		if !slices.Contains(names, "root:echo") || slices.Contains(names, "crontab:id") {
			return fmt.Errorf("%q", names)
		}
		return nil
	})
	a.run("root:echo") // anything started by the reload has begun before it
	if boots, err := os.ReadFile(dir + "/boots"); string(boots) != "booted\n" {
		t.Errorf("the @reboot job wrote %q, %v", boots, err)
	}
	if found, _ := filepath.Glob(mails + "/*.mail"); len(found) != 1 {
		t.Errorf("%d mails, but only one job has output and a recipient", len(found))
	}
}

// An agent without root runs the crontab of its own account.
func TestAgentOfAnAccountRunsItsCrontab(t *testing.T) {
	t.Parallel()
	testutil.Root(t)
	dir := publicDir(t)
	binary := filepath.Join(dir, "yacron2")
	if out, err := exec.Command("cp", testcluster.Binary(t), binary).CombinedOutput(); err != nil {
		t.Fatalf("cannot copy the binary: %v: %s", err, out)
	}
	users := mkdir(t, 0o755, dir, "crontabs")
	result := mkdir(t, 0o777, dir, "result") + "/file"
	crontab := filepath.Join(users, "nobody")
	write(t, crontab, "@reboot id -un > "+result+".new && mv "+result+".new "+result+"\n", 0o600)
	if err := os.Chown(crontab, 65534, 65534); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "crontab"), "@reboot root true\n", 0o644)
	config := filepath.Join(dir, "a.yaml")
	write(t, config, "crontabs: {system: ["+dir+"/crontab], users: "+users+"}\n", 0o644)
	cmd := exec.Command(binary, "agent", "-config-file", config)
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
	}()
	testcluster.Eventually(t, "the job's file", func() error {
		text, err := os.ReadFile(result)
		if err != nil {
			return err
		}
		return testcluster.Expect("account", string(text), "nobody\n")
	})
}

// Nodes with different system crontabs still agree on the job set.
func TestNodesAgreeWithDifferentCrontabs(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{})
	for i, n := range c.Nodes {
		file := filepath.Join(t.TempDir(), "crontab")
		write(t, file, strings.Repeat("0 0 1 1 * root true\n", i+1), 0o644)
		n.WriteFile("crontabs.yaml", "crontabs: {system: ["+file+"]}\n")
	}
	c.Start()
	c.AwaitAgreement("yacron-a")
	for i, n := range c.Nodes {
		jobs, err := n.Client.Jobs(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		own := slices.DeleteFunc(jobs, func(j api.Job) bool { return !strings.HasPrefix(j.Name, "crontab:") })
		if len(own) != i+1 {
			t.Errorf("%s has %d jobs of its crontab, want %d", n.NodeName, len(own), i+1)
		}
	}
}
