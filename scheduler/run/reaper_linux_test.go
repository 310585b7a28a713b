package run

import (
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// inSubprocess repeats the calling test in a process of its own, since orphans of
// all tests would be adopted otherwise. It reports whether this is that process.
func inSubprocess(t *testing.T, wrap ...string) bool {
	t.Helper()
	if os.Getenv("YACRON2_TEST_REAPER") == t.Name() {
		return true
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	argv := append(wrap, self, "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=60s", fmt.Sprintf("-test.short=%t", testing.Short()))
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), "YACRON2_TEST_REAPER="+t.Name())
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "the test failed in the subprocess:\n%s", out)
	assert.Contains(t, string(out), "--- PASS: "+t.Name(), "output of the subprocess")
	return false
}

// reapAmongOthers runs jobs that leave orphans, jobs that do not and commands of
// other code at once: every one gets its own exit code, and no zombie stays.
func reapAmongOthers(t *testing.T) {
	if !IsReaper() {
		t.Fatal("orphans do not come to this process")
	}
	r := NewReaper(nil)
	defer r.Close()
	rounds := 5
	if testing.Short() {
		rounds = 1
	}
	orphans := "i=0; while [ $i -lt 20 ]; do ( ( sleep 0.2; exit 9 ) & ) ; i=$((i+1)); done; exit "
	var wg sync.WaitGroup
	for range 8 {
		for script, want := range map[string]int{orphans + "0": 0, orphans + "7": 7, "exit 0": 0, "exit 3": 3} {
			wg.Go(func() {
				for range rounds {
					spec := shell(script)
					spec.CaptureStdout, spec.CaptureStderr = false, false
					if res := Start(spec).Result(); res.ExitCode != want {
						t.Errorf("%q: exit code %d, %s", script, res.ExitCode, res.StartError)
					}
				}
			})
		}
		wg.Go(func() {
			cmd := exec.Command("sh", "-c", "exit 5")
			if err := cmd.Start(); err != nil {
				t.Error(err)
				return
			}
			// Wait late, so that the reaper sees the zombie first.
			testutil.Await(t, "zombie", func() bool { return processState(cmd.Process.Pid) == "Z" })
			<-time.After(5 * reapAgain)
			cmd.Wait()
			if code := cmd.ProcessState.ExitCode(); code != 5 {
				t.Errorf("another command: exit code %d", code)
			}
		})
	}
	// A program that does not exist forks, too.
	missing := shell("")
	missing.Argv = []string{"/no/such/program"}
	if res := Start(missing).Result(); res.ExitCode != ExitNotFound {
		t.Errorf("exit code %d", res.ExitCode)
	}
	wg.Wait()
	testutil.Await(t, "no zombie", func() bool { return testutil.Zombies(t, os.Getpid()) == 0 })
	for pid := range unreaped.runs.Range {
		t.Errorf("the reaper still lists process %d", pid)
	}
}

func TestReaperAsSubreaper(t *testing.T) {
	t.Parallel()
	if !inSubprocess(t) {
		return
	}
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	reapAmongOthers(t)
}

func TestReaperAsPID1(t *testing.T) {
	t.Parallel()
	testutil.Namespaces(t)
	if !inSubprocess(t, "unshare", "-fp", "--mount-proc") {
		return
	}
	if os.Getpid() != 1 {
		t.Fatalf("pid %d", os.Getpid())
	}
	reapAmongOthers(t)
}

func TestOrphansStayZombiesWithoutReaper(t *testing.T) {
	if !inSubprocess(t) {
		return
	}
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	res := finish(t, Start(shell("(sleep 0 &)")))
	require.Zero(t, res.ExitCode, "exit code of %+v", res)
	testutil.Await(t, "an orphan", func() bool { return testutil.Zombies(t, os.Getpid()) == 1 })
	r := NewReaper(nil)
	testutil.Await(t, "no zombie", func() bool { return testutil.Zombies(t, os.Getpid()) == 0 })
	r.Close()
	r.Close()
}

func TestSiginfoPID(t *testing.T) {
	if !inSubprocess(t) {
		return
	}
	if pid := firstZombie(); pid != 0 {
		t.Errorf("zombie %d, though there is no child", pid)
	}
	pid, err := syscall.ForkExec("/bin/true", []string{"true"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "zombie", func() bool { return processState(pid) == "Z" })
	if got := firstZombie(); got != pid {
		t.Errorf("zombie %d, want %d", got, pid)
	}
	if _, err := syscall.Wait4(pid, nil, 0, nil); err != nil {
		t.Errorf("its status is gone: %v", err)
	}
}
