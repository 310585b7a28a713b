package sshrelay

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// The exit codes of ssh that have a known cause.
const (
	exitUsage    = 2   // of yacron2, for an unknown command
	exitNotFound = 127 // of the shell
)

// process is a running ssh. It reads from the standard output of ssh, and writes to its standard input.
type process struct {
	*bufio.Reader
	io.Writer
	cmd      *exec.Cmd
	messages *messages
	stop     func() // ends ssh, and waits for it
}

func startProcess(options Options) (*process, error) {
	ctx, cancel := context.WithCancel(context.Background())                                // The process outlives the request that has needed it.
	cmd := exec.CommandContext(ctx, "ssh", options.Target.arguments(options.MayPrompt)...) //nolint:gosec // Parse has checked the names.
	p := &process{cmd: cmd, messages: &messages{notify: options.Notify}}
	cmd.Stderr = p.messages
	in, errIn := cmd.StdinPipe()
	out, errOut := cmd.StdoutPipe()
	if err := errors.Join(errIn, errOut); err != nil {
		cancel()
		return nil, err
	}
	cmd.Cancel, cmd.WaitDelay = in.Close, time.Second // The relay exits when its input ends. Otherwise ssh is killed.
	if err := cmd.Start(); err != nil {
		cancel()
		return nil, fmt.Errorf("cannot start ssh: %w", err)
	}
	p.Reader, p.Writer = bufio.NewReaderSize(out, maxLine), in
	p.stop = sync.OnceFunc(func() {
		cancel()
		_ = cmd.Wait() // explainExit reads the exit code.
	})
	return p, nil
}

func (p *process) Close() error {
	p.stop()
	return nil
}

// greet waits for the relay, and exchanges the first messages with it.
func (p *process) greet(request Request) (greeting Greeting, err error) {
	for line := []byte(nil); !bytes.HasSuffix(line, []byte(marker)); {
		if line, err = p.ReadSlice('\n'); err != nil {
			return greeting, p.explainExit()
		}
	}
	if writeLine(p, request) != nil || readLine(p.Reader, &greeting) != nil {
		return greeting, p.explainExit()
	}
	if greeting.Error != "" {
		return greeting, errors.New(greeting.Error)
	}
	return greeting, nil
}

// explainExit says why ssh has ended without a greeting of the relay.
func (p *process) explainExit() error {
	p.stop()
	code, hostError := p.cmd.ProcessState.ExitCode(), p.messages.hostError
	switch {
	case code == exitUsage && strings.Contains(hostError, "unknown command"):
		return errors.New("the host's yacron2 is older than 0.13: upgrade it, or run the command on the host")
	case code == exitNotFound:
		return errors.New("yacron2 is not installed on the host, or is not in the PATH of a command that ssh starts")
	case hostError != "":
		return errors.New(hostError)
	}
	return fmt.Errorf("ssh has ended with %s", p.cmd.ProcessState)
}

// messages passes on the standard error of ssh line by line, because ssh may ask the user to touch a key or to open a link.
// It holds back the errors of the host's yacron2, which the user would take for errors of the local command.
type messages struct {
	notify    func(line string)
	partial   string
	hostError string
}

func (m *messages) Write(p []byte) (int, error) {
	lines := strings.Split(m.partial+string(p), "\n")
	last := lines[len(lines)-1]
	m.partial = last[:min(len(last), maxLine)]
	for _, line := range lines[:len(lines)-1] {
		line = strings.TrimSuffix(line, "\r")
		if text, isError := strings.CutPrefix(line, "error: "); isError {
			m.hostError = text
		} else if !strings.HasPrefix(line, "hint: ") {
			m.notify(line)
		}
	}
	return len(p), nil
}
