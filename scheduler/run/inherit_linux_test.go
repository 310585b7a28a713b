package run

import (
	"bufio"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/scheduler/run/stdio"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// newOutputPipe returns a blocking pipe, like the standard output of a container.
func newOutputPipe(tb testing.TB) (r, w *os.File) {
	tb.Helper()
	var fds [2]int
	require.NoError(tb, unix.Pipe2(fds[:], unix.O_CLOEXEC))
	return closedAtEnd(tb, fds[0]), closedAtEnd(tb, fds[1])
}

func closedAtEnd(tb testing.TB, fd int) *os.File {
	f := os.NewFile(uintptr(fd), "output")
	tb.Cleanup(func() { f.Close() })
	return f
}

func newTerminal(tb testing.TB) (master, terminal *os.File) {
	tb.Helper()
	masterFD, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC, 0)
	require.NoError(tb, err)
	require.NoError(tb, unix.IoctlSetPointerInt(masterFD, unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(masterFD, unix.TIOCGPTN)
	require.NoError(tb, err)
	terminalFD, err := unix.Open("/dev/pts/"+strconv.Itoa(number), unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC, 0)
	require.NoError(tb, err)
	return closedAtEnd(tb, masterFD), closedAtEnd(tb, terminalFD)
}

func newOutputSocket(tb testing.TB) (r, w *os.File) {
	tb.Helper()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	require.NoError(tb, err)
	return closedAtEnd(tb, fds[0]), closedAtEnd(tb, fds[1])
}

// setNonblock makes the standard output of a script non-blocking, as Node.js does.
const setNonblock = "dd oflag=nonblock </dev/null 2>/dev/null; "

// uncaptured returns a Spec whose standard output goes directly to out.
func uncaptured(script string, out io.Writer) Spec {
	spec := shell(script)
	spec.CaptureStdout = false
	spec.Stdout = &Shared{Writer: out}
	return spec
}

// isBlockingIn reports whether a descriptor of a process is blocking.
func isBlockingIn(t *testing.T, pid int, fd uintptr) bool {
	t.Helper()
	info, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/fdinfo/" + strconv.Itoa(int(fd)))
	require.NoError(t, err)
	_, rest, _ := strings.Cut(string(info), "flags:")
	flags, err := strconv.ParseInt(strings.Fields(rest)[0], 8, 64)
	require.NoError(t, err)
	return flags&unix.O_NONBLOCK == 0
}

// startIdle starts a run that lasts until the end of the test, after the commands in prefix.
func startIdle(t *testing.T, prefix string, out io.Writer) *Process {
	t.Helper()
	p := Start(uncaptured(prefix+"echo ready | cat >&2; exec sleep 600", out))
	t.Cleanup(func() {
		p.Kill()
		finish(t, p)
	})
	awaitLines(t, p, 1)
	return p
}

func readLine(t *testing.T, r io.Reader) string {
	t.Helper()
	line, err := bufio.NewReader(r).ReadString('\n')
	require.NoError(t, err)
	return strings.TrimSpace(line)
}

func TestNonBlockingOutputAffectsOnlyItsRun(t *testing.T) {
	for name, open := range map[string]func(testing.TB) (r, w *os.File){"pipe": newOutputPipe, "terminal": newTerminal} {
		t.Run(name, func(t *testing.T) {
			r, w := open(t)
			other := startIdle(t, "", w)
			culprit := startIdle(t, setNonblock+"echo hello; ", w)
			require.False(t, isBlockingIn(t, culprit.PID(), 1), "the run should have made its own output non-blocking")
			assert.True(t, isBlockingIn(t, other.PID(), 1), "the output of the other run should be blocking")
			assert.True(t, isBlockingIn(t, os.Getpid(), w.Fd()), "the agent's output should be blocking")
			assert.Equal(t, "hello", readLine(t, r), "output")
		})
	}
}

func TestSharedSocketIsBlockingAtEachStart(t *testing.T) {
	r, w := newOutputSocket(t)
	finish(t, Start(uncaptured(setNonblock, w)))
	next := startIdle(t, "echo hello; ", w)
	assert.True(t, isBlockingIn(t, next.PID(), 1), "the output of the next run should be blocking")
	assert.Equal(t, "hello", readLine(t, r), "output")
}

// logOfTwoRuns returns what two successful runs log if their standard output goes directly to out.
func logOfTwoRuns(t *testing.T, out *os.File) string {
	t.Helper()
	var log strings.Builder
	spec := uncaptured("echo hello", out)
	spec.Logger = hclog.New(&hclog.LoggerOptions{Output: &log})
	for range 2 {
		assert.Zero(t, finish(t, Start(spec)).ExitCode, "exit code")
	}
	return log.String()
}

func TestSharedOutputIsWarnedAboutOnce(t *testing.T) {
	_, socket := newOutputSocket(t)
	assert.Equal(t, 1, strings.Count(logOfTwoRuns(t, socket), "keepStdout"), "warnings about a socket")
	_, pipe := newOutputPipe(t)
	assert.Empty(t, logOfTwoRuns(t, pipe), "log with a pipe, which each run opens again")
	assert.Empty(t, logOfTwoRuns(t, null), "log with a file that never blocks")
}

func TestRunsSurviveABrokenOutput(t *testing.T) {
	for name, open := range map[string]func(testing.TB) (r, w *os.File){"pipe": newOutputPipe, "socket": newOutputSocket, "terminal": newTerminal} {
		t.Run(name, func(t *testing.T) {
			r, w := open(t)
			require.NoError(t, r.Close())
			// A child of a different test holds a copy of the reader until it calls exec.
			testutil.Await(t, "the output to break", func() bool { return stdio.IsBroken(w) })
			assert.Equal(t, 1, strings.Count(logOfTwoRuns(t, w), "is discarded"), "warnings")
		})
	}
}

func TestCapturedLinesAreForwardedToNonBlockingOutput(t *testing.T) {
	r, w := newOutputSocket(t)
	require.NoError(t, unix.SetsockoptInt(int(w.Fd()), unix.SOL_SOCKET, unix.SO_SNDBUF, 1))
	require.NoError(t, unix.SetNonblock(int(w.Fd()), true))
	spec := shell("printf '%0500000d\\n' 0")
	spec.Stdout = &Shared{Writer: w}
	p := Start(spec)
	awaitLines(t, p, 1)
	go func() {
		<-p.Done()
		w.Close()
	}()
	forwarded, err := io.Copy(io.Discard, r)
	require.NoError(t, err)
	assert.Equal(t, int64(500001), forwarded, "forwarded bytes")
}

func TestRunsShareTheOffsetOfAnOutputFile(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "output"))
	require.NoError(t, err)
	defer file.Close()
	finish(t, Start(uncaptured("echo one", file)))
	finish(t, Start(uncaptured("echo two", file)))
	text, err := os.ReadFile(file.Name())
	require.NoError(t, err)
	assert.Equal(t, "one\ntwo\n", string(text), "content of the file")
}

func TestMasterOfATerminalIsNotReopened(t *testing.T) {
	master, _ := newTerminal(t)
	startIdle(t, setNonblock, master)
	assert.False(t, isBlockingIn(t, os.Getpid(), master.Fd()), "the run should share the agent's file")
}

// countingLender lends the null device.
type countingLender struct {
	io.Writer
	lent, returned int
}

func (l *countingLender) Lend() (*os.File, func()) {
	l.lent++
	return null, func() { l.returned++ }
}

func TestRunBorrowsOneFileAndReturnsIt(t *testing.T) {
	for _, program := range []string{"true", "no-such-program"} {
		lender := new(countingLender)
		finish(t, Start(Spec{Argv: []string{program}, Env: shell("").Env, Stdout: lender, Stderr: lender}))
		assert.Equal(t, &countingLender{lent: 1, returned: 1}, lender, "files of %s", program)
	}
}
