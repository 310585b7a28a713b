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

	"github.com/yacron2/yacron2/test/testutil"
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
	assert.True(t, isBlocking(streams.common), "the connection for captured lines should be blocking")

	giveBack()
	next, giveBack := streams.Lend()
	assert.True(t, isBlocking(next), "the connection of the next run should be blocking")

	giveBack()
	last, _ := streams.Lend()
	assert.Same(t, next, last, "a blocking connection should be reused")
}

func TestJournalConnectionsAreLimited(t *testing.T) {
	streams, _ := newTestStreams(t)
	for range maxLent {
		streams.Lend()
	}
	makeNonBlocking(t, streams.common)
	stream, _ := streams.Lend()
	assert.Same(t, streams.common, stream, "connection beyond the limit")
	assert.True(t, isBlocking(stream), "the common connection should be blocking again")
}

func TestRunsShareAConnectionIfJournaldRefusesMore(t *testing.T) {
	streams, listener := newTestStreams(t)
	require.NoError(t, listener.Close())
	stream, _ := streams.Lend()
	assert.Same(t, streams.common, stream, "connection")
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
