// Package sshrelay carries the connections of a command to an agent on a different host, through the system's ssh.
// [Open] runs ssh on the workstation. On the host, ssh starts the hidden command [Command], which calls [Serve].
//
// The two ends talk over the standard streams of ssh. The relay prints its marker, reads a [Request] and sends a
// [Greeting], each as one line. A yamux session follows, in which each stream is one connection to the agent. The relay
// begins each stream with a line that says whether it has reached the agent.
package sshrelay

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/yacron2/yacron2/agent/registry"
)

// Command is the only argument with which ssh starts yacron2 on the host.
const Command = "ssh-relay"

// marker separates the relay's output from anything that the login shell has printed.
const marker = "yacron2 ssh-relay 1\n"

// maxLine limits the size of a message.
const maxLine = 256 << 10

// Request says which agent the workstation wants.
type Request struct {
	Address  string `json:"address,omitempty"`   // "" selects the agent that a command on the host would use
	HasToken bool   `json:"has_token,omitempty"` // the workstation will send its own token
}

// Greeting describes the agent that the relay has chosen.
type Greeting struct {
	Error   string           `json:"error,omitempty"`
	Address string           `json:"address,omitempty"`
	Token   string           `json:"token,omitempty"`  // the owner token of the agent's socket
	Agents  []registry.Agent `json:"agents,omitempty"` // all agents from which the relay had to choose
}

// Dialer opens a connection to an agent.
type Dialer func(context.Context) (net.Conn, error)

// Serve relays connections to the agent that choose selects, until the input ends.
func Serve(ctx context.Context, in io.Reader, out io.Writer, choose func(Request) (Greeting, Dialer, error)) error {
	lines := bufio.NewReaderSize(in, maxLine)
	if _, err := io.WriteString(out, marker); err != nil {
		return err
	}
	var request Request
	if err := readLine(lines, &request); err != nil {
		return fmt.Errorf("reading the request: %w", err)
	}
	greeting, dial, err := choose(request)
	if err != nil {
		return writeLine(out, Greeting{Error: err.Error()})
	}
	if err := writeLine(out, greeting); err != nil {
		return err
	}

	cfg := sessionConfig()
	cfg.EnableKeepAlive = false // The user may suspend the command, and sshd notices a workstation that is gone.
	session, err := yamux.Server(pipe{lines, out, io.NopCloser(nil)}, cfg)
	if err != nil {
		return err
	}
	for {
		stream, err := session.Accept()
		if err != nil {
			return nil //nolint:nilerr // The workstation has ended the session.
		}
		go relay(ctx, stream, dial)
	}
}

// relay connects a stream to the agent, until either closes the connection.
func relay(ctx context.Context, stream net.Conn, dial Dialer) {
	defer stream.Close()
	agent, err := dial(ctx)
	if err != nil {
		_ = writeLine(stream, err.Error()) // Nobody else could be told.
		return
	}
	defer agent.Close()
	if err := writeLine(stream, ""); err != nil {
		return
	}
	go func() {
		// If a write fails, the agent has stopped reading, and its response must still be delivered.
		if _, err := io.Copy(agent, stream); err == nil {
			_ = agent.Close()
			_ = stream.Close()
		}
	}()
	_, _ = io.Copy(stream, agent) // The workstation notices an incomplete response.
}

func sessionConfig() *yamux.Config {
	cfg := yamux.DefaultConfig()
	cfg.LogOutput = io.Discard
	cfg.ConnectionWriteTimeout = time.Minute // A ping may wait behind an upload on a slow link.
	return cfg
}

// pipe combines the standard streams of a process into one connection.
type pipe struct {
	io.Reader
	io.Writer
	io.Closer
}

func writeLine(w io.Writer, message any) error { return json.NewEncoder(w).Encode(message) }

func readLine(r *bufio.Reader, message any) error {
	line, err := r.ReadSlice('\n')
	if err != nil {
		return err
	}
	return json.Unmarshal(line, message)
}
