package sshrelay

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/yamux"
)

// Options are the settings of a Client.
type Options struct {
	Target    Target
	HasToken  bool              // see Request
	MayPrompt bool              // ssh may ask for a password or about a host key
	Notify    func(line string) // gets the messages of ssh, on a different goroutine
}

// Client opens connections to one agent over one ssh process, which it replaces if it ends. It is safe for concurrent use.
type Client struct {
	options Options

	mu       sync.Mutex
	request  Request
	session  *yamux.Session
	isClosed bool
}

// Open logs in to the host. The caller must close the client.
func Open(ctx context.Context, options Options) (*Client, Greeting, error) {
	c := &Client{options: options, request: Request{HasToken: options.HasToken}}
	if socket := options.Target.Socket; socket != "" {
		c.request.Address = "unix://" + socket
	}
	greeting, err := c.logIn(ctx)
	if err != nil {
		return nil, Greeting{}, err
	}
	c.request.Address = greeting.Address // A later login must reach the same agent.
	return c, greeting, nil
}

// logIn starts ssh, and sets c.session.
func (c *Client) logIn(ctx context.Context) (Greeting, error) {
	ssh, err := startProcess(c.options)
	if err != nil {
		return Greeting{}, err
	}
	stop := context.AfterFunc(ctx, func() { _ = ssh.Close() })
	defer stop()
	greeting, err := ssh.greet(c.request)
	if err != nil {
		_ = ssh.Close()
		return Greeting{}, err
	}
	c.session, err = yamux.Client(ssh, sessionConfig())
	return greeting, err
}

// Dial returns a new connection to the agent.
func (c *Client) Dial(ctx context.Context) (net.Conn, error) {
	opened, err := c.openStream(ctx)
	if err != nil {
		return nil, err
	}
	s := stream{opened, bufio.NewReader(opened)}
	stop := context.AfterFunc(ctx, func() { _ = s.Close() })
	defer stop()
	var refusal string
	switch err = readLine(s.buffered, &refusal); {
	case err != nil:
		err = fmt.Errorf("the SSH connection was lost: %w", err)
	case refusal != "":
		err = errors.New(refusal)
	default:
		return s, nil
	}
	_ = s.Close()
	return nil, err
}

func (c *Client) openStream(ctx context.Context) (net.Conn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session.IsClosed() && !c.isClosed {
		if _, err := c.logIn(ctx); err != nil {
			return nil, err
		}
	}
	return c.session.Open()
}

// Close ends all connections, and waits for the end of ssh.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isClosed = true
	_ = c.session.Close()
}

// stream is a connection to the agent.
type stream struct {
	net.Conn
	buffered *bufio.Reader
}

func (s stream) Read(p []byte) (int, error) { return s.buffered.Read(p) }

// Close also interrupts Read, which yamux would keep waiting for the other end.
func (s stream) Close() error {
	return errors.Join(s.SetReadDeadline(time.Now()), s.Conn.Close())
}
