package logging

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestPipeThatNobodyReadsBlocksNoCaller(t *testing.T) {
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	defer r.Close()
	defer w.Close()
	l := New(io.Discard, w, "e")
	target, err := l.Open(config.Logging{})
	testutil.Must(t, err)
	l.Use(target)
	const lines = 100
	for n := range lines {
		l.Root.Info(fmt.Sprintf("line %d ", n) + strings.Repeat("x", 2*queueLimit/lines))
	}
	if !l.Blocked() {
		t.Error("the log does not count as blocked")
	}

	var read testutil.Buffer
	go io.Copy(&read, r)
	testutil.Await(t, "the number of dropped lines", func() bool { return read.Count("lines=") > 0 })
	kept := read.Count(" line ")
	assert.LessOrEqual(t, kept, lines*2/3, "kept lines")
	assert.Equal(t, 1, read.Count(fmt.Sprintf("line %d ", kept-1)), "occurrences of line %d, the last one kept", kept-1)
	assert.Equal(t, 1, read.Count(fmt.Sprintf("lines=%d\n", lines-kept)), "messages about %d dropped lines", lines-kept)
	assert.False(t, l.Blocked(), "the log should not count as blocked once the pipe is read")
	l.Root.Info("the last one")
	l.Close()
	w.Close()
	testutil.Await(t, "the last line", func() bool { return read.Count("the last one") == 1 })
}
