package command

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
}

func isTerminal[Stream any](s Stream) bool {
	file, ok := any(s).(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// printf writes a result. Write errors are ignored: the reader has closed the pipe.
func (e *Env) printf(format string, args ...any) {
	_, _ = fmt.Fprintf(e.Stdout, format, args...)
}

// notef prints one line to standard error. It escapes control sequences, because names and errors
// come from other machines.
func (e *Env) notef(format string, args ...any) {
	_, _ = fmt.Fprintln(e.Stderr, plain(fmt.Sprintf(format, args...)))
}

func (e *Env) errorf(format string, args ...any) { e.notef("error: "+format, args...) }

func (e *Env) warnf(format string, args ...any) { e.notef("warning: "+format, args...) }

func (e *Env) hintf(format string, args ...any) { e.notef("hint: "+format, args...) }

// json prints v, in one line if indent is "".
func (e *Env) json(v any, indent string) error {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", indent)
	if err := enc.Encode(v); err != nil {
		return err
	}
	_, err := e.Stdout.Write(asciiControls(b.Bytes()))
	return err
}

// interactive reports whether a person can read and answer a question.
func (e *Env) interactive() bool {
	input, ok := e.Stdin.(io.Writer)
	return ok && e.Terminal(input) && e.Terminal(e.Stderr)
}

// agrees asks a question, and reports whether the answer is yes.
func (e *Env) agrees(format string, args ...any) bool {
	answer, _ := e.ask(format+" [y/N] ", args...)
	return strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes")
}

// isApproved asks a question that must be answered with yes. verb says what -auto-approve would do.
func (e *Env) isApproved(question, verb string) bool {
	answer, answered := e.ask("\n%s Type yes: ", plain(question))
	if !answered {
		e.notef("")
		e.hintf("there is no input to read a confirmation from: pass -auto-approve to %s without asking", verb)
	}
	return answer == "yes"
}

// ask prints a question to standard error, and returns the answer without surrounding space. answered is false if
// there is no input.
func (e *Env) ask(format string, args ...any) (answer string, answered bool) {
	_, _ = fmt.Fprintf(e.Stderr, format, args...)
	line, _ := bufio.NewReader(e.Stdin).ReadString('\n')
	return strings.TrimSpace(line), line != ""
}

// printWarning prints a warning, unless it is "".
func printWarning(e Env, warning string) {
	if warning != "" {
		e.warnf("%s", warning)
	}
}
