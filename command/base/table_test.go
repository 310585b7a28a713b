package base

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"
)

func TestLongCellWidensOnlyItsRow(t *testing.T) {
	var out strings.Builder
	long := strings.Repeat("x", 60)
	new(testEnv(nil, &out, nil)).Table([]string{"JOB", "STATE"}, [][]string{{long, "due"}, {"backup", "due"}})
	if want := "JOB     STATE\n" + long + "  due\nbackup  due\n"; out.String() != want {
		t.Errorf("got\n%s", &out)
	}
}

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// testEnv returns the environment of a command that runs at noon and has no input.
func testEnv(env map[string]string, stdout, stderr io.Writer) Env {
	return Env{
		Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr,
		Getenv: func(name string) string { return env[name] },
		Now:    func() time.Time { return noon },

		ConfigDirs: []string{"/does/not/exist", "/does/not/exist.d"},
		Terminal:   func(io.Writer) bool { return env["TERM"] != "" },
	}
}

func TestTable(t *testing.T) {
	var b bytes.Buffer
	new(testEnv(nil, &b, nil)).Table([]string{"NAME", "WHAT"}, [][]string{{"nächtlich", "a\tb\nc"}, {"", "\x1b[1m"}, {"x", ""}})
	want := "NAME       WHAT\nnächtlich  a b c\n-          \\x1b[1m\nx          -\n"
	if b.String() != want {
		t.Errorf("got\n%s\nwant\n%s", b.String(), want)
	}
}
