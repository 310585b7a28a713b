package run

import (
	"strconv"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/testutil"
)

// Scripts with a step in a separate process group. The step prints its PID.
const (
	politeStep   = `timeout 600 sh -c 'echo $$; exec sleep 600'; echo done`
	stubbornStep = `timeout 600 sh -c 'trap "" TERM; echo $$; exec sleep 600' 2>&1; echo done`
)

// printedProcess returns the process whose PID is the run's first line of output, and kills it after the test.
func printedProcess(t *testing.T, p *Process) member {
	t.Helper()
	pid, err := strconv.Atoi(awaitLines(t, p, 1)[0].Text)
	testutil.Must(t, err)
	m := member{pid: pid}
	m.session, err = unix.Getsid(pid)
	testutil.Must(t, err)
	m.started, _ = startTime(pid)
	t.Cleanup(func() { m.signal([]syscall.Signal{syscall.SIGKILL}) })
	return m
}

func expectEndsWithRun(t *testing.T, p *Process, step member) {
	t.Helper()
	result := finish(t, p)
	if step.isRunning() {
		t.Error("the step is running, want it to have ended with the run")
	}
	if len(result.Notes) > 0 {
		t.Errorf("notes %q, want none", result.Notes)
	}
}

func TestEndingReachesTheWholeSession(t *testing.T) {
	for name, c := range map[string]struct {
		script      string
		killTimeout time.Duration
	}{
		"SIGTERM":         {politeStep, time.Hour},
		"job control":     {`exec bash -c 'set -m; sh -c "echo \$\$; exec sleep 600" & wait'`, time.Hour},
		"SIGKILL":         {stubbornStep, 50 * time.Millisecond},
		"SIGKILL at once": {stubbornStep, 0},
	} {
		for how, end := range map[string]func(*Process){"cancel": (*Process).Cancel, "timeout": (*Process).timeout} {
			t.Run(name+"/"+how, func(t *testing.T) {
				spec := shell(c.script)
				spec.KillTimeout = c.killTimeout
				p := Start(spec)
				step := printedProcess(t, p)
				end(p)
				expectEndsWithRun(t, p, step)
			})
		}
	}
}

func TestSessionEndsWithoutPidfds(t *testing.T) {
	if !inSubprocess(t) {
		return
	}
	rejectPidfds(t)
	TestEndingReachesTheWholeSession(t)
}

func TestSessionOfAdoptedRunEnds(t *testing.T) {
	t.Parallel()
	spec, id := orphan(t, "until [ -e go ]; do sleep 0.01; done; "+stubbornStep)
	spec.KillTimeout = 50 * time.Millisecond
	p := Adopt(spec, id)
	touch(t, spec.Dir, "go")
	step := printedProcess(t, p)
	p.Cancel()
	expectEndsWithRun(t, p, step)
}

func TestNextAgentKillsTheRestOfACancelledRun(t *testing.T) {
	spec := shell(stubbornStep)
	spec.KillTimeout = time.Hour
	p := Start(spec)
	step := printedProcess(t, p)
	p.Cancel()
	testutil.Await(t, "the end of the shell", func() bool { return p.PID() == 0 })
	h := p.Detach()
	h.Release()
	h.KillIn = 0
	expectEndsWithRun(t, Resume(spec, h), step)
}

func TestProcessWithItsOwnSessionSurvives(t *testing.T) {
	p := Start(shell(`setsid sh -c 'echo $$; exec sleep 600 >&- 2>&-' & wait`))
	daemon := printedProcess(t, p)
	p.Cancel()
	finish(t, p)
	if !daemon.isRunning() {
		t.Error("the process has ended, want it to survive the run")
	}
}

// An earlier run had the same ID as the session that the test starts.
func TestReusedSessionIsNotPartOfTheRun(t *testing.T) {
	earlier := sinceBoot() - time.Second
	expectNoMembers := func(t *testing.T, c *child) {
		t.Helper()
		if list, _ := c.listMembers(); len(list) > 0 {
			t.Errorf("members %v, want none", list)
		}
		if c.signal(syscall.SIGKILL) == nil {
			t.Error("the process group was signalled, want it left alone")
		}
	}
	t.Run("with its leader", func(t *testing.T) {
		p := Start(shell("echo $$; exec sleep 600"))
		defer finish(t, p)
		defer p.Cancel()
		expectNoMembers(t, &child{pid: printedProcess(t, p).session, before: earlier, members: members{lastSeen: sinceBoot()}})
	})
	t.Run("without its leader", func(t *testing.T) {
		p := Start(shell("sleep 600 >&- 2>&- & echo $!"))
		finish(t, p)
		expectNoMembers(t, &child{pid: printedProcess(t, p).session, before: earlier, members: members{lastSeen: earlier}})
	})
}
