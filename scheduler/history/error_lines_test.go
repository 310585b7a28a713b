package history

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/run"
)

// numbered returns the lines of a stream, such as e1 to e3 for the standard error.
func numbered(stream string, count int) (lines []Line) {
	for i := range count {
		lines = append(lines, Line{Stream: stream, Text: fmt.Sprint(stream[len("std"):][:1], i+1)})
	}
	return lines
}

func textOf(lines []Line, stream string) run.Stream {
	var text strings.Builder
	for _, line := range lines {
		if line.Stream == stream {
			text.WriteString(line.Text + "\n")
		}
	}
	return run.Stream{Captured: true, Text: text.String()}
}

func TestErrorLines(t *testing.T) {
	const stdout, stderr = run.StdoutName, run.StderrName
	long := "boom" + strings.Repeat("x", OutputBytes)
	for name, c := range map[string]struct {
		printed     []Line
		first, last string
	}{
		"short":                  {numbered(stderr, 5), "", "e1 e2 e3 e4 e5"},
		"nothing left out":       {numbered(stderr, 7), "e1 e2", "e3 e4 e5 e6 e7"},
		"stack trace":            {numbered(stderr, 11), "e1 e2 e3 e4 e5 …", "e7 e8 e9 e10 e11"},
		"more than is kept":      {numbered(stderr, 200), "e1 e2 e3 e4 e5 …", "e196 e197 e198 e199 e200"},
		"only standard output":   {numbered(stdout, 200), "o1 o2 o3 o4 o5 …", "o196 o197 o198 o199 o200"},
		"errors after much else": {append(numbered(stdout, 200), numbered(stderr, 6)...), "e1", "e2 e3 e4 e5 e6"},
		"one long line":          {[]Line{{Stream: stderr, Text: long}}, long[:quotedLength] + " … …", strings.Repeat("x", quotedLength) + " …"},
	} {
		record := Run{ID: "r", Job: "j", Outcome: Failure, ExitCode: new(1), Output: LastOutput(c.printed), Lines: new(uint64(len(c.printed)))}
		record.KeepFirstErrors(run.Result{Stdout: textOf(c.printed, stdout), Stderr: textOf(c.printed, stderr)})
		db := NewMemory()
		require.NoError(t, db.AddRun(record))
		first, last := db.ErrorLines("j", "", "r")
		assert.Equal(t, c.first, strings.Join(first, " "), "%s: first lines", name)
		assert.Equal(t, c.last, strings.Join(last, " "), "%s: last lines", name)
	}
}

func TestStandardOutputIsQuotedOnlyAfterAnExitOfItsOwn(t *testing.T) {
	rows := numbered(run.StdoutName, 2*OutputLines)
	result := run.Result{Stdout: textOf(rows, run.StdoutName)}
	for name, c := range map[string]struct {
		record   Run
		isQuoted bool
	}{
		"exit code":            {Run{ExitCode: new(1)}, true},
		"exit code of git":     {Run{ExitCode: new(128)}, true},
		"exit code of ssh":     {Run{ExitCode: new(255)}, true},
		"last poll":            {Run{ExitCode: new(1), Code: NotReady}, true},
		"time limit":           {Run{ExitCode: new(run.ExitTimeout)}, false},
		"signal":               {Run{ExitCode: new(-9)}, false},
		"signal below a shell": {Run{ExitCode: new(137)}, false},
		"out of memory":        {Run{ExitCode: new(1), OutOfMemory: true}, false},
		"stop of the agent":    {Run{ExitCode: new(1), Code: Shutdown}, false},
		"unknown exit code":    {Run{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := c.record
			r.ID, r.Job, r.Outcome = "r", "j", Failure
			r.Output, r.Lines = LastOutput(rows), new(uint64(len(rows)))
			r.KeepFirstErrors(result)
			r.KeepErrorLine(result)
			db := NewMemory()
			require.NoError(t, db.AddRun(r))
			first, last := db.ErrorLines("j", "", "r")
			assert.Equal(t, c.isQuoted, r.ErrorLine != "", "whether there is an error line")
			assert.Equal(t, c.isQuoted, len(first) > 0, "whether the first lines are quoted")
			assert.Equal(t, c.isQuoted, len(last) > 0, "whether the last lines are quoted")
		})
	}
}

// Other nodes reject a record with a longer text.
func TestFirstErrorsAreShortenedForOtherNodes(t *testing.T) {
	record := Record{Run: &Run{FirstErrors: strings.Repeat("語", quotedLines*quotedLength)}}
	assert.LessOrEqual(t, len(record.Shortened().Run.FirstErrors), MaxText, "bytes of the first errors")
}

func TestKeepErrorLine(t *testing.T) {
	const exception = "java.io.IOException: the export is empty"
	trace := exception + "\n" + strings.Repeat("\tat org.example.Export.run(Export.java:31)\n", 3*searchedLines)
	blanks := strings.Repeat("\n", 3*searchedLines)
	meter := strings.Repeat("\r  0     0    0     0 --:--:-- --:--:--     0", 20)
	for name, c := range map[string]struct {
		stdout, stderr string
		output         []Line
		want           string
	}{
		"a long stack trace":   {stdout: "ERROR: see above", stderr: trace, want: exception},
		"only standard output": {stdout: trace, stderr: "\n", want: exception},
		"saveLimit is 0":       {output: []Line{{Stream: run.StderrName, Text: exception}}},
		"a long line":          {stderr: strings.Repeat("é", 2*quotedLength), want: strings.Repeat("é", quotedLength) + " …"},
		"a progress meter":     {stderr: meter + "curl: (18) end of response\n", want: "curl: (18) end of response"},
		"both streams":         {stdout: "ERROR: no rows\n", stderr: "WARNING: old API\n", want: "ERROR: no rows"},
		"colours":              {stderr: "\x1b[1;31merror:\x1b[0m locked\n\x1b[2mthe end\n\x1b[0m\n", want: "error: locked"},
		"an indented line":     {stderr: "Error in model a\n  division by zero\n", want: "Error in model a division by zero"},
		"the end of much text": {stderr: strings.Repeat("row\n", 3*searchedLines) + "error: locked" + blanks, want: "error: locked"},
		"no output":            {},
	} {
		r := Run{ExitCode: new(1), Output: c.output}
		r.KeepErrorLine(run.Result{Stdout: run.Stream{Text: c.stdout}, Stderr: run.Stream{Text: c.stderr}})
		assert.Equal(t, c.want, r.ErrorLine, name)
	}
}

func TestOnlyTheEndsOfLongOutputAreSearched(t *testing.T) {
	text := "first\n" + strings.Repeat("row\n", 100_000) + "last"
	lines := searched(text)
	assert.Len(t, lines, 2*searchedLines, "lines")
	assert.LessOrEqual(t, cap(lines), 4*searchedLines, "room for lines")
	assert.Equal(t, []string{"first", "last"}, []string{lines[0], lines[len(lines)-1]}, "the outermost lines")
}
