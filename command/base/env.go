package base

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/command/render"
)

// Env is the process environment of a command.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	Now            func() time.Time
	// ConfigDirs are the default folders: the first with configuration files is used, else
	// the first that exists. The last is that of the Python daemon.
	ConfigDirs []string
	// Account has the default data directory, the socket and the registry of this account.
	Account agent.AccountPaths
	// Socket is that of the package's agent; "" for none.
	Socket string
	// TCPAddress replaces api.DefaultAddress, unless it is "".
	TCPAddress string
	// Terminal reports whether a writer is a terminal, which obeys control sequences.
	Terminal func(io.Writer) bool
	// Width returns the number of columns of the terminal at Stdout, or 0 if it is not known. It may be nil.
	Width func() int
	// AgentCommands has the names of the commands that talk to an agent.
	AgentCommands []string

	addressOption string // what Addressed adds, or ""
}

// IsTerminal reports whether a stream is a terminal.
func IsTerminal[Stream any](s Stream) bool {
	file, ok := any(s).(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// Printf writes a result. Write errors are ignored: the reader has closed the pipe.
func (e *Env) Printf(format string, args ...any) {
	_, _ = fmt.Fprintf(e.Stdout, format, args...)
}

// Notef prints one line to standard error. It escapes control sequences, because names and errors
// come from other machines.
func (e *Env) Notef(format string, args ...any) {
	_, _ = fmt.Fprintln(e.Stderr, render.Plain(e.Addressed(fmt.Sprintf(format, args...))))
}

// Errorf is like Notef, and marks the line as an error.
func (e *Env) Errorf(format string, args ...any) { e.Notef("error: "+format, args...) }

// Warnf is like Notef, and marks the line as a warning.
func (e *Env) Warnf(format string, args ...any) { e.Notef("warning: "+format, args...) }

// Hintf is like Notef, and marks the line as a hint.
func (e *Env) Hintf(format string, args ...any) { e.Notef("hint: "+format, args...) }

// JSON prints v, in one line if indent is "".
func (e *Env) JSON(v any, indent string) error {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", indent)
	if err := enc.Encode(v); err != nil {
		return err
	}
	_, err := e.Stdout.Write(render.ASCIIControls(b.Bytes()))
	return err
}

// Interactive reports whether a person can read and answer a question.
func (e *Env) Interactive() bool {
	input, ok := e.Stdin.(io.Writer)
	return ok && e.Terminal(input) && e.Terminal(e.Stderr)
}

// Agrees asks a question, and reports whether the answer is yes.
func (e *Env) Agrees(format string, args ...any) bool {
	answer, _ := e.Ask(format+" [y/N] ", args...)
	return strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes")
}

// IsApproved asks a question that must be answered with yes. verb says what -auto-approve would do.
func (e *Env) IsApproved(question, verb string) bool {
	answer, answered := e.Ask("\n%s Type yes: ", render.Plain(question))
	if !answered {
		e.Notef("")
		e.Hintf("there is no input to read a confirmation from: pass -auto-approve to %s without asking", verb)
	}
	return answer == "yes"
}

// Ask prints a question to standard error, and returns the answer without surrounding space. answered is false if
// there is no input.
func (e *Env) Ask(format string, args ...any) (answer string, answered bool) {
	_, _ = fmt.Fprintf(e.Stderr, format, args...)
	line, _ := bufio.NewReader(e.Stdin).ReadString('\n')
	return strings.TrimSpace(line), line != ""
}

// PrintWarning prints a warning, unless it is "".
func PrintWarning(e Env, warning string) {
	if warning != "" {
		e.Warnf("%s", warning)
	}
}
