// Package logging writes the agent's own log, and keeps its newest lines for the API. Start with [Log]. A
// [Target] is an opened destination, to which a reload can switch the log.
package logging

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
)

// Log is the log of this process. A reload may change its level, format and target, while
// every component keeps its logger. Each line goes to exactly one target.
type Log struct {
	// Root is the parent of the loggers of all components.
	Root hclog.InterceptLogger

	stdout, stderr io.Writer
	queue          queue

	mu      sync.Mutex // held while a line is formatted
	current *Target
	recent  *recent
}

// Target is a place to log to, ready for use.
type Target struct {
	level hclog.Level
	text  bool // not JSON
	sink  hclog.SinkAdapter
	file  *logFile // nil: a stream
}

// New returns a log without a target. The IDs of lines begin with epoch, which differs
// between processes.
func New(stdout, stderr io.Writer, epoch string) *Log {
	l := &Log{
		stdout: stdout, stderr: stderr, recent: newRecent(epoch),
		// Only the sink writes. It also receives what the root excludes.
		Root: hclog.NewInterceptLogger(&hclog.LoggerOptions{
			Output:  io.Discard,
			Exclude: func(hclog.Level, string, ...any) bool { return true },
		}),
	}
	l.Root.RegisterSink(l)
	l.queue.lost = func(lines int) { l.Root.Error("dropped log lines, because the log was blocked", "lines", lines) }
	return l
}

// Accept writes one line to the target and keeps it for readers.
func (l *Log) Accept(name string, level hclog.Level, msg string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if t := l.current; t != nil && level >= t.level {
		if t.text {
			t.sink.Accept(name, level, msg, onOneLine(args)...)
		} else {
			t.sink.Accept(name, level, msg, args...)
		}
	}
	now := time.Now()
	if l.recent.expire(now) {
		l.setRootLevel()
	}
	l.recent.record(now, name, level, msg, args)
}

// onOneLine quotes the values that have line breaks. Otherwise hclog writes them on several
// lines, which log collectors take for several events.
func onOneLine(args []any) []any {
	for i := 1; i < len(args); i += 2 {
		text := ""
		switch v := args[i].(type) {
		case string:
			text = v
		case error, fmt.Stringer:
			text = fmt.Sprint(v)
		}
		if strings.ContainsAny(text, "\r\n") {
			args = slices.Clone(args) // the original belongs to the caller
			args[i] = hclog.Quote(text)
		}
	}
	return args
}

// Open prepares a target and opens its file, if there is one. The log does not use it yet.
func (l *Log) Open(s config.Logging) (*Target, error) {
	level, err := ParseLevel(s.Level)
	if err != nil {
		return nil, err
	}
	if s.Format != "" && s.Format != "text" && s.Format != "json" {
		return nil, fmt.Errorf("unknown log format %q: must be text or json", s.Format)
	}
	t := &Target{level: level, text: s.Format != "json"}
	out := l.stderr
	switch {
	case s.File != "":
		t.file, err = openLogFile(s.File, s.MaxSize, s.MaxFiles, l.stderr)
		if err != nil {
			return nil, err
		}
		out = t.file
	case s.Stream == "stdout":
		out = l.stdout
	}
	journal := isJournal(out)
	file, isFile := out.(*os.File)
	if journal {
		out = &journalStream{socket: journalSocket, header: logStreamHeader, file: file}
	}
	if isFile || t.file != nil { // other writers are in memory
		out = queued{&l.queue, out}
	}
	if journal {
		out = journalWriter{out}
	}
	t.sink = hclog.NewSinkAdapter(&hclog.LoggerOptions{
		Level:      level,
		Output:     out,
		JSONFormat: !t.text,
		TimeFormat: "2006-01-02T15:04:05.000Z07:00",
	})
	return t, nil
}

// Use makes t the target and closes the previous one.
func (l *Log) Use(t *Target) {
	l.mu.Lock()
	old := l.current
	l.current, l.recent.own = t, t.level
	l.setRootLevel()
	l.mu.Unlock()
	l.queue.close(old)
}

// Close writes the queued lines unless the log is blocked, and closes the file. Later lines go to the standard error.
func (l *Log) Close() {
	l.mu.Lock()
	l.queue.close(l.current)
	l.mu.Unlock()
	l.Flush()
}

// Flush waits until the lines so far are written, but only briefly if the log is blocked.
func (l *Log) Flush() { l.queue.drain() }

// Blocked reports whether the target has stopped taking lines, or takes them so slowly that some are dropped.
func (l *Log) Blocked() bool { return l.queue.blocked() }

// ParseLevel accepts the level names of this agent and those of the Python daemon, in any
// case. "" is info.
func ParseLevel(s string) (hclog.Level, error) {
	switch strings.ToLower(s) {
	case "":
		return hclog.Info, nil
	case "warning":
		return hclog.Warn, nil
	case "critical":
		return hclog.Error, nil
	}
	if lvl := hclog.LevelFromString(s); lvl != hclog.NoLevel {
		return lvl, nil
	}
	return hclog.NoLevel, fmt.Errorf("unknown log level %q: must be one of trace, debug, info, warn or error", s)
}
