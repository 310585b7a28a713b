package logging

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// newTestStreams returns a pool, and the socket that stands in for journald's.
func newTestStreams(t *testing.T) (*jobStreams, net.Listener) {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := new(net.ListenConfig).Listen(t.Context(), "unix", socket)
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	streams, err := newJobStreams(socket)
	require.NoError(t, err)
	return streams, listener
}

func makeNonBlocking(t *testing.T, f *os.File) {
	t.Helper()
	require.NoError(t, syscall.SetNonblock(int(f.Fd()), true))
}

func TestEachRunHasItsOwnJournalConnection(t *testing.T) {
	streams, _ := newTestStreams(t)
	other, _ := streams.Lend()
	culprit, giveBack := streams.Lend()
	makeNonBlocking(t, culprit)
	assert.True(t, isBlocking(other), "the connection of the other run should be blocking")
	assert.True(t, isBlocking(streams.common.file), "the connection for captured lines should be blocking")

	giveBack()
	next, giveBack := streams.Lend()
	assert.True(t, isBlocking(next), "the connection of the next run should be blocking")

	giveBack()
	last, _ := streams.Lend()
	assert.Same(t, next, last, "a blocking connection should be reused")
}

func TestJournalGetsWholeLines(t *testing.T) {
	streams, journal := newTestStreams(t)
	for _, output := range []string{"unfinished", "next run\n"} {
		n, err := streams.Write([]byte(output))
		require.NoError(t, err)
		assert.Len(t, output, n, "bytes written")
	}
	require.NoError(t, streams.common.file.Close())
	conn, err := journal.Accept()
	require.NoError(t, err)
	defer conn.Close()
	received, err := io.ReadAll(conn)
	require.NoError(t, err)
	assert.Equal(t, jobStreamHeader+"unfinished\nnext run\n", string(received))
}

func TestJournalConnectionsAreLimited(t *testing.T) {
	streams, _ := newTestStreams(t)
	for range maxLent {
		streams.Lend()
	}
	stream, giveBack := streams.Lend()
	assert.Same(t, streams.common.file, stream, "connection beyond the limit")
	assert.Nil(t, giveBack, "the connection should be marked as shared")

	shutDown(t, stream)
	next, _ := streams.Lend()
	_, err := next.WriteString("line\n")
	assert.NoError(t, err, "writing after a run has shut the common connection down")
}

// shutDown does what Node.js does at the end of a pipeline.
func shutDown(t *testing.T, f *os.File) {
	t.Helper()
	require.NoError(t, syscall.Shutdown(int(f.Fd()), syscall.SHUT_WR))
}

func TestConnectionThatWasShutDownIsNotLentAgain(t *testing.T) {
	streams, _ := newTestStreams(t)
	first, giveBack := streams.Lend()
	shutDown(t, first)
	giveBack()
	next, _ := streams.Lend()
	_, err := next.WriteString("line\n")
	assert.NoError(t, err)
}

func TestLinesReachAJournalThatWasStoppedAndStarted(t *testing.T) {
	streams, listener := newTestStreams(t)
	require.NoError(t, listener.Close())
	_, err := streams.Write([]byte("lost\n"))
	require.Error(t, err, "writing while the journal is stopped")

	listener, err = new(net.ListenConfig).Listen(t.Context(), "unix", streams.socket)
	require.NoError(t, err)
	defer listener.Close()
	_, err = streams.Write([]byte("line\n"))
	require.NoError(t, err, "writing after the journal has started")
	require.NoError(t, streams.common.file.Close())
	conn, err := listener.Accept()
	require.NoError(t, err)
	defer conn.Close()
	received, err := io.ReadAll(conn)
	require.NoError(t, err)
	assert.Equal(t, jobStreamHeader+"line\n", string(received))
}

func TestRunsShareAConnectionIfJournaldRefusesMore(t *testing.T) {
	streams, listener := newTestStreams(t)
	require.NoError(t, listener.Close())
	stream, _ := streams.Lend()
	assert.Same(t, streams.common.file, stream, "connection")
}

func TestLogLineIsWrittenToNonBlockingOutput(t *testing.T) {
	var fds [2]int
	require.NoError(t, syscall.Pipe2(fds[:], syscall.O_CLOEXEC))
	r := os.NewFile(uintptr(fds[0]), "r")
	defer r.Close()
	w := os.NewFile(uintptr(fds[1]), "w")
	defer w.Close()
	makeNonBlocking(t, w)

	line := strings.Repeat("x", 2<<20) // more than a pipe holds
	_, err := queued{new(queue), w}.Write([]byte(line))
	require.NoError(t, err)
	testutil.Await(t, "the pipe to become blocking", func() bool { return isBlocking(w) })
	_, err = io.ReadFull(r, make([]byte, len(line)))
	assert.NoError(t, err, "reading the whole line")
}
