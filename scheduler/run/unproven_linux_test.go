package run

import (
	"os"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// These tests cover the reasons for which Result.AllEnded is false although the run was cancelled.

func TestUnprovenIfADaemonHoldsTheOutput(t *testing.T) {
	t.Parallel()
	p := Start(shell(`echo $(setsid -f sh -c 'echo $$; exec sleep 600 >&-'); exec sleep 600`))
	printedProcess(t, p)
	p.Cancel()
	assert.False(t, finish(t, p).AllEnded, "AllEnded")
}

func TestUnprovenIfAProcessSurvives(t *testing.T) {
	t.Parallel()
	if !inSubprocess(t) {
		return
	}
	forbid(t, unix.SYS_KILL, 0) // the calls succeed without any effect
	forbid(t, unix.SYS_PIDFD_SEND_SIGNAL, 0)
	p, dir := startPatient(t, `setsid sh -c 'echo $$; exec >&- 2>&-; while [ -e "$PWD" ]; do sleep 0.1; done' &
		until [ -e end ]; do sleep 0.01; done`)
	printedProcess(t, p)
	p.Kill()
	touch(t, dir, "end")
	result := finish(t, p)
	assert.Equal(t, []string{survivorNote}, result.Notes, "notes")
	assert.False(t, result.AllEnded, "AllEnded")
}

func TestUnprovenIfASignalIsRefused(t *testing.T) {
	if !inSubprocess(t) {
		return
	}
	forbid(t, unix.SYS_KILL, unix.EPERM)
	forbid(t, unix.SYS_PIDFD_SEND_SIGNAL, unix.EPERM)
	p, dir := startPatient(t, "until [ -e end ]; do sleep 0.01; done")
	p.Cancel()
	touch(t, dir, "end")
	assert.False(t, finish(t, p).AllEnded, "AllEnded")
}

func TestUnprovenIfASessionMayHaveBeenReused(t *testing.T) {
	p := Start(shell("sleep 600 >&- 2>&- & echo $!"))
	finish(t, p)
	earlier := sinceBoot() - time.Minute
	c := child{members: members{first: trackedSession{ID: printedProcess(t, p).session, Before: earlier, LastSeen: earlier}}}
	c.members.search()
	assert.False(t, c.reachedAll(), "the processes in the session may be the run's")
}

func TestUnprovenWithoutProc(t *testing.T) {
	testutil.Namespaces(t)
	if !inSubprocess(t, "unshare", "-fp") { // /proc still shows the outer PID namespace
		return
	}
	p := Start(shell("echo ready; exec sleep 600"))
	awaitLines(t, p, 1)
	p.Cancel()
	result := finish(t, p)
	assert.Equal(t, -int(syscall.SIGTERM), result.ExitCode, "exit code")
	assert.False(t, result.AllEnded, "AllEnded")
}

func TestUnprovenIfProcHidesProcesses(t *testing.T) {
	testutil.Namespaces(t)
	const hide = `mount -t proc -o hidepid=2 proc /proc && "$@"; exit`
	if !inSubprocess(t, "unshare", "-fpm", "sh", "-c", hide, "sh") {
		return
	}
	const nobody = 65534
	require.NoError(t, os.Chdir("/"))
	require.NoError(t, (&Credential{UID: nobody, GID: nobody}).assume())
	p := Start(shell("echo ready; exec sleep 600"))
	awaitLines(t, p, 1)
	p.Cancel()
	assert.False(t, finish(t, p).AllEnded, "AllEnded")
}

// The agent has no free descriptor when it sends SIGKILL, and so cannot read /proc.
func TestUnprovenAfterAFailedSearch(t *testing.T) {
	if !inSubprocess(t) {
		return
	}
	p, _ := startPatient(t, stubbornSession)
	step := printedProcess(t, p)
	p.Cancel()
	awaitFirstExit(t, p)

	var limit syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}))
	p.Kill()
	assert.True(t, p.child.anyRunning(), "the step should count as running while its state is unknown")
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit))
	assert.False(t, expectEndsWithRun(t, p, step).AllEnded, "AllEnded")
}
