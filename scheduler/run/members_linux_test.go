package run

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Scripts with a step in a separate process group. The step prints its PID.
const (
	politeStep   = `timeout 600 sh -c 'echo $$; exec sleep 600'; echo done`
	stubbornStep = `timeout 600 sh -c 'trap "" TERM; echo $$; exec sleep 600' 2>&1; echo done`
)

// Scripts with a step in a nested session. The parent exits on SIGTERM without passing the signal on.
const (
	politeSession   = `setsid sh -c 'echo $$; exec sleep 600' & wait`
	stubbornSession = `setsid sh -c 'trap "" TERM; echo $$; exec sleep 600' & wait`
)

// printedProcess returns the process whose PID is the run's first line of output, and kills it after the test.
func printedProcess(t *testing.T, p *Process) procStat {
	t.Helper()
	return processNamedBy(t, awaitLines(t, p, 1)[0])
}

// processNamedBy returns the process whose PID is the text of a line, and kills it after the test.
func processNamedBy(t *testing.T, line Line) procStat {
	t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(line.Text))
	require.NoError(t, err)
	process, err := readStat(pid)
	require.NoError(t, err)
	t.Cleanup(func() { process.signal(syscall.SIGKILL) })
	return process
}

func isRunning(process procStat) bool {
	now, _ := process.reread()
	return now.running
}

func awaitFirstExit(t *testing.T, p *Process) {
	t.Helper()
	testutil.Await(t, "the end of the first process", func() bool { return p.PID() == 0 })
}

// startPatient starts a script in a directory of its own. The run gets SIGKILL only if the test calls Kill.
func startPatient(t *testing.T, script string) (p *Process, dir string) {
	spec := shell(script)
	spec.Dir, spec.KillTimeout = t.TempDir(), time.Hour
	return Start(spec), spec.Dir
}

func expectEndsWithRun(t *testing.T, p *Process, step procStat) Result {
	t.Helper()
	result := finish(t, p)
	assert.False(t, isRunning(step), "the step should end with the run")
	assert.Empty(t, result.Notes, "notes")
	return result
}

// expectAllEnded is expectEndsWithRun for a run that this agent alone has ended.
func expectAllEnded(t *testing.T, p *Process, step procStat) {
	t.Helper()
	assert.True(t, expectEndsWithRun(t, p, step).AllEnded, "the agent should have seen all processes end")
}

func TestEndingReachesAllProcesses(t *testing.T) {
	for name, c := range map[string]struct {
		script      string
		killTimeout time.Duration
	}{
		"SIGTERM":         {politeStep, time.Hour},
		"job control":     {`exec bash -c 'set -m; sh -c "echo \$\$; exec sleep 600" & wait'`, time.Hour},
		"SIGKILL":         {stubbornStep, 50 * time.Millisecond},
		"SIGKILL at once": {stubbornStep, 0},

		"nested session, SIGTERM":         {politeSession, time.Hour},
		"nested session, SIGKILL":         {stubbornSession, 50 * time.Millisecond},
		"nested session, SIGKILL at once": {stubbornSession, 0},
		"stopped in a nested session":     {`setsid sh -c 'sleep 600 & kill -STOP $!; echo $!; wait' & wait`, time.Hour},
		"orphan in a nested session":      {`setsid sh -c 'echo $(sleep 600 >&- & echo $!); exec sleep 600' & wait`, time.Hour},
		"three sessions deep":             {`setsid -fw setsid -fw setsid -fw sh -c 'echo $$; exec sleep 600'`, time.Hour},
	} {
		for how, end := range map[string]func(*Process){"cancel": (*Process).Cancel, "timeout": (*Process).timeout} {
			t.Run(name+"/"+how, func(t *testing.T) {
				spec := shell(c.script)
				spec.KillTimeout = c.killTimeout
				p := Start(spec)
				step := printedProcess(t, p)
				end(p)
				expectAllEnded(t, p, step)
			})
		}
	}
}

func TestSessionEndsWithoutPidfds(t *testing.T) {
	if !inSubprocess(t) {
		return
	}
	rejectPidfds(t)
	TestEndingReachesAllProcesses(t)
}

func TestSessionOfAdoptedRunEnds(t *testing.T) {
	t.Parallel()
	spec, id := orphan(t, "until [ -e go ]; do sleep 0.01; done; "+stubbornSession)
	spec.KillTimeout = 50 * time.Millisecond
	p := Adopt(spec, id, nil)
	touch(t, spec.Dir, "go")
	step := printedProcess(t, p)
	p.Cancel()
	expectAllEnded(t, p, step)
}

func TestEndingReachesCommandsOfWrappers(t *testing.T) {
	testutil.Root(t)
	const pipeline = ` 'sh -c "echo \$\$; exec sleep 600" | cat'`
	for program, options := range map[string]string{
		"su":      " -s /bin/sh nobody -c" + pipeline,
		"runuser": " -s /bin/sh nobody -c" + pipeline,
		"script":  " -q /dev/null -c" + pipeline,
	} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			spec := shell(testutil.Program(t, program, "util-linux") + options)
			spec.KillTimeout = 50 * time.Millisecond
			p := Start(spec)
			step := printedProcess(t, p)
			require.NotEqual(t, p.GivenPID(), step.session, "the session of the step")
			p.Cancel()
			expectAllEnded(t, p, step)
		})
	}
}

// In each case, the processes change after the first search. The first line of output says that the script is ready.
// The second line is the PID of a process that must get SIGKILL.
func TestProcessesThatChangeAfterSIGTERM(t *testing.T) {
	const (
		ready   = `trap "" TERM; echo $$; until [ -e go ]; do sleep 0.01; done; `
		sleeper = `sh -c "echo \$\$; exec sleep 600"`
	)
	for name, script := range map[string]string{
		"an orphaned session forks":             `setsid sh -c '` + ready + `sleep 600 & echo $!; wait' & wait`,
		"an orphaned session creates a session": `setsid sh -c '` + ready + `setsid ` + sleeper + ` & wait' & wait`,
		"an orphan moves to a new session":      `sh -c '` + ready + `exec setsid ` + sleeper + `' & wait`,
	} {
		t.Run(name, func(t *testing.T) {
			p, dir := startPatient(t, script)
			printedProcess(t, p)
			p.Cancel()
			awaitFirstExit(t, p)
			touch(t, dir, "go")
			step := processNamedBy(t, awaitLines(t, p, 2)[1])
			p.Kill()
			expectAllEnded(t, p, step)
		})
	}
}

// The first process ignores SIGTERM. Long after the first search, the leader of a nested session forks and exits.
func TestNestedSessionIsTrackedUntilSIGKILL(t *testing.T) {
	t.Parallel()
	p, dir := startPatient(t, `trap "" TERM
		setsid sh -c 'echo $$; until [ -e go ]; do sleep 0.01; done; sleep 600 & echo $!' & wait
		touch reaped; exec sleep 600`)
	leader := printedProcess(t, p)
	p.Cancel()
	searched := sinceBoot()
	testutil.Await(t, "a poll long after the first search", func() bool {
		return p.child.members.nestedSessions()[0].LastSeen > searched+2*forkGrace
	})
	touch(t, dir, "go")
	step := processNamedBy(t, awaitLines(t, p, 2)[1])
	awaitFile(t, dir, "reaped")
	require.False(t, isRunning(leader), "the leader should have ended")
	p.Kill()
	expectAllEnded(t, p, step)
}

// The run creates a session after the first search, while the test holds back the first signal. The parent of that
// session exits soon after the signal.
func TestSessionCreatedJustBeforeTheSignal(t *testing.T) {
	for signal, killTimeout := range map[string]time.Duration{"SIGTERM": time.Hour, "SIGKILL": 0} {
		t.Run(signal, func(t *testing.T) {
			spec := shell(`trap "" TERM; echo ready; until [ -e go ]; do sleep 0.01; done
				setsid sh -c 'echo $$; exec sleep 600' &
				until [ -e end ]; do sleep 0.01; done`)
			spec.Dir, spec.KillTimeout = t.TempDir(), killTimeout
			p := Start(spec)
			awaitLines(t, p, 1)

			var cancelling sync.WaitGroup
			p.child.mu.Lock() // sending a signal needs this lock
			cancelling.Go(p.Cancel)
			testutil.Await(t, "the first search", p.child.members.unchanged)
			touch(t, spec.Dir, "go")
			step := processNamedBy(t, awaitLines(t, p, 2)[1])
			p.child.mu.Unlock()
			cancelling.Wait()

			touch(t, spec.Dir, "end")
			awaitFirstExit(t, p)
			p.Kill()
			expectAllEnded(t, p, step)
		})
	}
}

// A process that is being forked can miss the first SIGKILL. The test causes the same state by omitting that signal.
func TestSIGKILLIsRepeated(t *testing.T) {
	p, _ := startPatient(t, stubbornStep)
	step := printedProcess(t, p)
	p.Cancel()
	p.mu.Lock()
	close(p.killed)
	p.mu.Unlock()
	expectAllEnded(t, p, step)
}

func TestNextAgentKillsTheRestOfACancelledRun(t *testing.T) {
	for name, script := range map[string]string{"first session": stubbornStep, "nested session": stubbornSession} {
		for how, release := range map[string]func(*Handover){"exec": func(*Handover) {}, "restart": (*Handover).Release} {
			t.Run(name+"/"+how, func(t *testing.T) {
				p, _ := startPatient(t, script)
				step := printedProcess(t, p)
				p.Cancel()
				awaitFirstExit(t, p)
				h := detach(t, p)
				release(h)
				h.KillIn = 0
				result := expectEndsWithRun(t, Resume(Spec{}, h), step)
				assert.False(t, result.AllEnded, "the earlier agent may have missed a process")
			})
		}
	}
}

func TestResumedRunEndsItsNestedSession(t *testing.T) {
	p, _ := startPatient(t, politeSession)
	step := printedProcess(t, p)
	next := Resume(Spec{}, detach(t, p))
	next.Cancel()
	expectAllEnded(t, next, step)
}

func TestDaemonSurvivesTheRun(t *testing.T) {
	const daemon = `echo $(setsid -f sh -c 'echo $$; exec sleep 600 >&- 2>&-' 2>&1); exec sleep 600`
	p := Start(shell(daemon))
	process := printedProcess(t, p)
	p.Cancel()
	assert.True(t, finish(t, p).AllEnded, "the daemon should not count as a process of the run")
	assert.True(t, isRunning(process), "the daemon should survive")
}

func TestRunThatEndsByItselfIsNotSearched(t *testing.T) {
	p := Start(shell("true"))
	assert.False(t, finish(t, p).AllEnded, "the run was not cancelled")
	assert.Nil(t, p.child.members.sessions, "tracked sessions")
}

// The parent is a subreaper, so it adopts a daemon whose session has no leader any more.
func TestEndingReachesASessionWithoutLeader(t *testing.T) {
	if os.Getenv(roleVariable) != "" {
		require.NoError(t, unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0))
		script := `echo $(setsid sh -c 'sleep 600 >&- & echo $!'); exec sleep 600`
		require.NoError(t, syscall.Exec("/bin/sh", []string{"sh", "-c", script}, os.Environ()))
	}
	p := Start(testAsJob(t, `exec "$@"`))
	step := printedProcess(t, p)
	p.Cancel()
	expectAllEnded(t, p, step)
}

// roleVariable is set if a test runs as the job of the same test.
const roleVariable = "YACRON2_TEST_IS_JOB"

// testAsJob returns a Spec for a script, in which "$@" runs the calling test again with roleVariable set.
func testAsJob(t *testing.T, script string) Spec {
	self, err := os.Executable()
	require.NoError(t, err)
	spec := shell(script)
	spec.Argv = append(spec.Argv, "sh", self, "-test.run=^"+t.Name()+"$")
	spec.Env = append(spec.Env, roleVariable+"=1")
	return spec
}

// A run has started the agent that now ends the run. That agent must spare itself and its other children.
func TestAgentThatDescendsFromTheRunSurvives(t *testing.T) {
	if os.Getenv(roleVariable) != "" {
		other := exec.Command("sleep", "600")
		other.Env = []string{}
		other.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		require.NoError(t, other.Start())
		defer other.Wait()
		defer other.Process.Kill()
		assert.NotContains(t, Find(), t.Name(), "runs found by their ID")

		parent, err := readStat(os.Getppid())
		require.NoError(t, err)
		c := &child{pid: parent.pid}
		c.members.first = trackedSession{ID: parent.pid, Before: parent.started}
		for _, member := range c.members.search().all {
			assert.Equal(t, parent.pid, member.pid, "the only member")
		}
		_ = c.killAll()
		assert.False(t, c.reachedAll(), "the agent's session should count as missed")
		return
	}
	for name, script := range map[string]string{
		"in the run's session": `"$@" & wait`,
		"in a nested session":  `setsid "$@" & wait`,
	} {
		spec := testAsJob(t, "export "+IDVariable+"="+t.Name()+"; "+script)
		assert.Equal(t, "PASS\n", finish(t, Start(spec)).Stdout.Text, "output of an agent %s", name)
	}
}

// An earlier run had the same ID as the session that the test starts.
func TestReusedSessionIsNotPartOfTheRun(t *testing.T) {
	earlier := sinceBoot() - time.Second
	expectSpared := func(t *testing.T, bystander procStat, lastSeen time.Duration) {
		t.Helper()
		reused := trackedSession{ID: bystander.session, Before: earlier, LastSeen: lastSeen}
		asFirst := &child{pid: reused.ID, members: members{first: reused}}
		assert.Empty(t, asFirst.members.search().all, "members of the first session")
		assert.ErrorIs(t, asFirst.killAll(), syscall.ESRCH, "signalling the first process group")

		var asNested members
		asNested.inherit([]trackedSession{reused})
		assert.Empty(t, asNested.search().all, "members of a nested session")
	}
	t.Run("with its leader", func(t *testing.T) {
		p := Start(shell("echo $$; exec sleep 600"))
		defer finish(t, p)
		defer p.Cancel()
		expectSpared(t, printedProcess(t, p), sinceBoot())
	})
	t.Run("without its leader", func(t *testing.T) {
		p := Start(shell("sleep 600 >&- 2>&- & echo $!"))
		finish(t, p)
		expectSpared(t, printedProcess(t, p), earlier)
	})
}

func TestReusedPIDIsNotPartOfTheRun(t *testing.T) {
	p := Start(shell("echo $$; exec sleep 600"))
	defer finish(t, p)
	defer p.Cancel()
	earlier := printedProcess(t, p)
	earlier.started -= time.Second
	assert.ErrorIs(t, earlier.signal(syscall.SIGKILL), syscall.ESRCH, "signalling the earlier process")
	m := members{running: map[int][]procStat{0: {earlier}}}
	assert.Empty(t, m.search().all, "members")
}
