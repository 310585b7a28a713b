package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A job of another user has that user's groups and none of the agent's.
func TestJobsOfOtherUsers(t *testing.T) {
	t.Parallel()
	testutil.Root(t)
	const show = `command: 'grep -E "^(Uid|Gid|Groups):" /proc/self/status | tr -s "\t " " "; echo "$HOME|$USER|$LOGNAME"'`
	a := newAlone(t, testcluster.Options{})
	a.WriteFile("jobs.yaml", `
defaults: {captureStdout: true}
jobs:
  - {name: as-name,    schedule: "`+manualOnly+`", user: nobody, `+show+`}
  - {name: as-number,  schedule: "`+manualOnly+`", user: 65534, `+show+`}
  - {name: as-text,    schedule: "`+manualOnly+`", user: "65534", `+show+`}
  - {name: nameless,   schedule: "`+manualOnly+`", user: 64999, `+show+`}
  - {name: with-group, schedule: "`+manualOnly+`", user: nobody, group: "0", `+show+`}
  - {name: itself,     schedule: "`+manualOnly+`", `+show+`}
`)
	a.Prepare = func(cmd *exec.Cmd) {
		cmd.SysProcAttr.Credential = &syscall.Credential{Groups: []uint32{0, 4, 24}} // as a root shell has
		cmd.Env = append(os.Environ(), "HOME=/root", "USER=root", "LOGNAME=root")
	}
	a.begin()
	nobody := []string{"Uid: 65534 65534 65534 65534", "Gid: 65534 65534 65534 65534", "Groups: 65534 ", "/nonexistent|nobody|nobody"}
	withGroup := slices.Clone(nobody)
	withGroup[1] = "Gid: 0 0 0 0"
	for job, want := range map[string][]string{
		"as-name": nobody, "as-number": nobody, "as-text": nobody,
		"nameless":   {"Uid: 64999 64999 64999 64999", "Gid: 64999 64999 64999 64999", "Groups: ", "/root|root|root"},
		"with-group": withGroup,
		"itself":     {"Uid: 0 0 0 0", "Gid: 0 0 0 0", "Groups: 0 4 24 ", "/root|root|root"},
	} {
		a.runSuccessfully(job)
		if got := a.output(job); !slices.Equal(got, want) {
			t.Errorf("%s is %q, want %q", job, got, want)
		}
	}
}

// validate reports users that do not exist, which disables their jobs, and user switches
// that an agent without root rights cannot make, which is an error.
func TestUsersAreCheckedAtLoad(t *testing.T) {
	t.Parallel()
	testutil.Root(t)
	dir := publicDir(t)
	binary := filepath.Join(dir, "yacron2")
	if out, err := exec.Command("cp", testcluster.Binary(t), binary).CombinedOutput(); err != nil {
		t.Fatalf("cannot copy the binary: %v: %s", err, out)
	}
	file := filepath.Join(dir, "jobs.yaml")
	for _, test := range []struct {
		user  string
		root  bool
		valid bool
		says  string
	}{
		{"nosuchuser42", true, true, `there is no user "nosuchuser42" on this machine: the job is disabled`},
		{"nobody", true, true, ""},
		{"nobody", false, true, ""}, // the agent's own account
		{"root", false, false, "root"},
	} {
		write(t, file, "jobs:\n  - {name: j, command: id, schedule: \"@daily\", user: "+test.user+"}\n", 0o644)
		cmd := exec.Command(binary, "validate", "-config-file", file)
		cmd.Dir = dir
		if !test.root {
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
		}
		out, err := cmd.CombinedOutput()
		subject := fmt.Sprintf("user %s (checked as root: %t)", test.user, test.root)
		assert.Equal(t, test.valid, err == nil, "whether %s is valid: %v\n%s", subject, err, out)
		if test.says != "" {
			assert.Contains(t, string(out), test.says, "message about %s", subject)
			assert.Contains(t, string(out), `job "j"`, "message about %s", subject)
		}
	}
}

// As PID 1, the agent reaps orphans and still gets the exit code of every job.
func TestAgentIsPID1(t *testing.T) {
	testutil.Long(t, "it starts a thousand processes")
	t.Parallel()
	testutil.Namespaces(t)
	const orphans = `i=0; while [ $i -lt 20 ]; do ( ( sleep 0.3; exit 9 ) & ) ; i=$((i+1)); done; exit `
	codes := map[string]int{"orphans-ok": 0, "orphans-fail": 7, "quick-1": 0, "quick-2": 3}
	a := newAlone(t, testcluster.Options{},
		testcluster.Job{Name: "pid", Schedule: manualOnly, Command: "echo $PPID", More: captured},
		testcluster.Job{Name: "orphans-ok", Command: orphans + "0", More: "captureStderr: false\n"},
		testcluster.Job{Name: "orphans-fail", Command: orphans + "7", More: "captureStderr: false\n"},
		testcluster.Job{Name: "quick-1", Command: "exit 0"},
		testcluster.Job{Name: "quick-2", Command: "exit 3"},
		testcluster.Job{Name: "reports", Command: "exit 1", More: "onFailure:\n  report:\n    shell:\n      command: exit 5\n"},
	)
	a.Prepare = func(cmd *exec.Cmd) { cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWPID }
	a.begin()
	a.run("pid")
	if got := a.output("pid"); !slices.Equal(got, []string{"1"}) {
		t.Fatalf("the agent's pid is %q", got)
	}
	for job, code := range codes {
		testcluster.Eventually(t, "12 runs of "+job, func() error {
			runs := a.runs(job)
			for _, r := range runs {
				if exitCode(r) != strconv.Itoa(code) {
					t.Fatalf("%s: %+v, want exit code %d", job, r, code)
				}
			}
			if len(runs) < 12 {
				return fmt.Errorf("%d", len(runs))
			}
			return nil
		})
	}
	// Each run leaves twenty orphans. Without reaping there would be hundreds of zombies.
	testcluster.Eventually(t, "reaping while jobs run", func() error {
		n := testutil.Zombies(t, a.PID())
		return testcluster.Expect(fmt.Sprint(n, " zombies: at most those of one run"), n <= 20, true)
	})
	if n := strings.Count(a.Log(), "exit code 5"); n == 0 || strings.Contains(a.Log(), "no child processes") {
		t.Error("the shell reporter's exit code was not seen")
	}
	a.WriteJobs(testcluster.Job{Name: "never", Schedule: manualOnly, Command: "true"})
	a.Reload()
	testcluster.Eventually(t, "the last orphans", func() error {
		return testcluster.Expect("zombies", testutil.Zombies(t, a.PID()), 0)
	})
}

// The images of php-fpm and nginx make the container engine send SIGQUIT instead of SIGTERM.
func TestSIGQUITStopsPID1Gracefully(t *testing.T) {
	t.Parallel()
	testutil.Namespaces(t)
	finish := filepath.Join(t.TempDir(), "finish")
	a := newAlone(t, testcluster.Options{},
		testcluster.Job{Name: "long", Schedule: manualOnly, Command: "until rm " + finish + " 2>/dev/null; do sleep 0.1; done"})
	a.Prepare = func(cmd *exec.Cmd) { cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWPID }
	a.begin()
	a.launch("long")
	a.Signal(syscall.SIGQUIT)
	testcluster.Eventually(t, "the shutdown", func() error {
		return testcluster.Expect("logged", strings.Contains(a.Log(), "stopping: no new firings"), true)
	})
	testutil.Must(t, os.WriteFile(finish, nil, 0o600)) // The job may remove the file before write could set its mode.
	a.AwaitExit()
	if _, err := os.Stat(finish); err == nil {
		t.Error("the job did not finish")
	}
}
