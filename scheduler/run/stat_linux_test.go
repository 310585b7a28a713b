package run

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

const endMainThreadFlag = "-end-main-thread"

// With endMainThreadFlag, the test binary prints its PID and ends its main thread, as pthread_exit does. The other
// threads ignore SIGTERM, and print a line for each SIGUSR1.
func init() { //nolint:gochecknoinits // only init is certain to run on the main thread
	if len(os.Args) < 2 || os.Args[1] != endMainThreadFlag {
		return
	}
	signal.Ignore(syscall.SIGTERM)
	requests := make(chan os.Signal, 1)
	signal.Notify(requests, syscall.SIGUSR1)
	go func() {
		for range requests {
			fmt.Println("alive")
		}
	}()
	fmt.Println(os.Getpid())
	syscall.Syscall(syscall.SYS_EXIT, 0, 0, 0)
}

// startWithoutMainThread starts a script in which "$@" is a program whose main thread ends, and returns that program.
func startWithoutMainThread(t *testing.T, script string, env ...string) (*Process, procStat) {
	self, err := os.Executable()
	require.NoError(t, err)
	spec := shell(script)
	spec.Argv = append(spec.Argv, "sh", self, endMainThreadFlag)
	spec.Env = append(spec.Env, env...)
	p := Start(spec)
	program := printedProcess(t, p)
	testutil.Await(t, "the end of the main thread", func() bool { return processState(program.pid) == "Z" })
	return p, program
}

func TestProcessWithoutMainThreadIsFoundAndAdopted(t *testing.T) {
	runID := rand.Text()
	p, program := startWithoutMainThread(t, `exec "$@"`, IDVariable+"="+runID)
	h := p.Detach()
	h.Release()
	defer unreaped.runs.Delete(program.pid)
	assert.True(t, h.Identity.Alive(), "the process should be alive")

	found := Find()[runID]
	require.NotNil(t, found, "the process should be found by its run ID")
	assert.Equal(t, h.Identity.Pipes, found.Pipes, "pipes")

	adopted := Adopt(shell(""), *found, nil)
	require.NoError(t, program.signal(syscall.SIGUSR1))
	assert.Equal(t, "alive", awaitLines(t, adopted, 1)[0].Text, "output after the adoption")
	adopted.Kill()
	_, err := syscall.Wait4(program.pid, nil, 0, nil) // as init would
	require.NoError(t, err)
	expectAllEnded(t, adopted, program)
}

func TestProcessWithoutMainThreadIsAwaitedAndKilled(t *testing.T) {
	p, program := startWithoutMainThread(t, `setsid "$@" & wait`)
	p.Cancel()
	awaitFirstExit(t, p)
	assert.True(t, p.child.anyRunning(), "the program should count as running")
	p.Kill()
	expectAllEnded(t, p, program)
}
