package valuefile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

func newFile(t *testing.T) string {
	t.Helper()
	path, err := Create(t.TempDir(), nil)
	require.NoError(t, err)
	return path
}

func TestRead(t *testing.T) {
	for text, want := range map[string]map[string]string{
		"":                              {},
		"A=1":                           {"A": "1"},
		"A=1\r\n\r\nB= x=y \r\n":        {"A": "1", "B": " x=y "},
		"A=1\nA=\n":                     {"A": ""},
		"\ufeffA=$(id) '<b>'\n":         {"A": "$(id) '<b>'"},
		"\xff\xfeA\x00=\x001\x00\n\x00": {"A": "1"},
	} {
		path := newFile(t)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		got, err := Read(path)
		require.NoError(t, err, "%q", text)
		assert.Equal(t, want, got, "values of %q", text)
	}
}

func TestBadContent(t *testing.T) {
	for text, want := range map[string]string{
		"A=1\nsecond line\n":              "line 2 of $YACRON2_OUTPUT is not NAME=value",
		"export A=1":                      "line 1 of $YACRON2_OUTPUT is not NAME=value: write one NAME=value per line, without export",
		"A=\xff":                          "not UTF-8 text",
		"A=1\x002":                        "not UTF-8 text",
		"A=" + strings.Repeat("x", 1<<20): "more than 1 KiB",
		"A=" + strings.Repeat("<", 200):   "more than 1 KiB of values when stored (<, >, & and control characters count as 6 bytes",
	} {
		path := newFile(t)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		_, err := Read(path)
		assert.ErrorContains(t, err, want, "%.20q", text)
	}
}

func TestRemoveOthers(t *testing.T) {
	dataDir := t.TempDir()
	unrelated := filepath.Join(dataDir, "output")
	require.NoError(t, os.Mkdir(unrelated, 0o700))
	inUse, err := Create(dataDir, nil)
	require.NoError(t, err)
	left, err := Create(dataDir, nil)
	require.NoError(t, err)

	RemoveOthers(dataDir, []string{"", inUse})
	assert.FileExists(t, inUse, "the file of an adopted run")
	assert.DirExists(t, unrelated, "an unrelated directory")
	_, err = Read(left)
	assert.EqualError(t, err, "$YACRON2_OUTPUT was removed", "the leftover")
}

func TestFailedLineIsNotAValue(t *testing.T) {
	longest := strings.Repeat("x", history.MaxValues-len("A=")-6)
	for text, want := range map[string]struct {
		values map[string]string
		line   int
	}{
		"A=1\n": {map[string]string{"A": "1"}, 0},
		"A=1\n" + run.FailedLinePrefix + "12\nB=2\n":        {map[string]string{"A": "1", "B": "2"}, 12},
		"A=" + longest + run.FailedLinePrefix + "1234567\n": {map[string]string{"A": longest}, 1234567},
	} {
		path := newFile(t)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		values, err := Read(path)
		require.NoError(t, err)
		assert.Equal(t, want.values, values, "values")
		assert.Equal(t, want.line, FailedLine(path), "line")
	}
	assert.Zero(t, FailedLine(Unavailable), "line without a file")
}
