package base

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/sshrelay"
	"github.com/yacron2/yacron2/internal/lists"
)

// This file has both ends of -address ssh://HOST.

// connectOverSSH logs in to the host of c.Address, and returns a client for the agent that the relay has chosen there.
func (c *Command) connectOverSSH(ctx context.Context) (*api.Client, error) {
	target, err := sshrelay.Parse(c.Address)
	if err != nil {
		return nil, Usagef("address %q: %v", c.Address, err)
	}
	relay, greeting, err := sshrelay.Open(ctx, sshrelay.Options{
		Target: target, HasToken: c.Token != "", MayPrompt: c.Getenv("COMP_LINE") == "",
		Notify: func(line string) { c.Notef("%s", line) },
	})
	if err != nil {
		return nil, Failf("cannot reach an agent at %s: %v", c.Address, err)
	}
	c.relay = relay

	fromHere := func(address string) string {
		if socket, isSocket := strings.CutPrefix(address, "unix://"); isSocket {
			return target.Login + socket
		}
		return address
	}
	c.local = localAgents{address: fromHere(greeting.Address)}
	for _, a := range greeting.Agents {
		a.Addresses = lists.Map(a.Addresses, fromHere)
		c.local.all = append(c.local.all, a)
	}

	token := c.Token
	if token == "" && !c.HasToken {
		token = greeting.Token
	}
	client, err := api.NewClient(api.ClientConfig{Address: "http://localhost", Token: token, UserAgent: userAgent()})
	if err != nil {
		return nil, err
	}
	return client.WithDialer(c.Address, relay.Dial), nil
}

// ChooseForRelay finds the agent as a command on this host does. A request can select only one of the agents that were
// found, so that a key which is restricted to the relay does not open other sockets.
func (e *Env) ChooseForRelay(request sshrelay.Request) (greeting sshrelay.Greeting, _ sshrelay.Dialer, err error) {
	configured := e.Getenv(EnvAddress)
	found := localAgents{address: configured}
	if configured == "" {
		found = e.findLocalAgent()
	}
	greeting.Address = cmp.Or(request.Address, found.address)
	isKnown := greeting.Address == found.address || slices.ContainsFunc(found.all, listensAt(greeting.Address))
	if !isKnown {
		return greeting, nil, fmt.Errorf("no agent of that account listens on %s", greeting.Address)
	}
	if request.Address == "" {
		for _, a := range found.all {
			a.Jobs = nil // The list can be long, and the workstation does not need it.
			greeting.Agents = append(greeting.Agents, a)
		}
	}
	if !request.HasToken {
		greeting.Token = OwnerToken(greeting.Address)
	}
	isGuess := configured == "" && greeting.Address == e.tcpAddress()
	dial, err := relayDialer(greeting.Address, isGuess && request.HasToken)
	return greeting, dial, err
}

// relayDialer returns the function that connects to an agent on this host. See checkDefaultListener for checksListener.
func relayDialer(address string, checksListener bool) (sshrelay.Dialer, error) {
	network, target := "tcp", strings.TrimSuffix(strings.TrimPrefix(address, "http://"), "/")
	if socket, isSocket := strings.CutPrefix(address, "unix://"); isSocket {
		network, target = "unix", socket
	} else if strings.Contains(target, "/") {
		return nil, fmt.Errorf("the agent's address on the host is %s, but ssh:// needs unix:///PATH or http://HOST:PORT", address)
	}
	return func(ctx context.Context) (net.Conn, error) {
		dialer := net.Dialer{Timeout: 5 * time.Second}
		conn, err := dialer.DialContext(ctx, network, target)
		if err != nil || !checksListener {
			return conn, err
		}
		if err := checkDefaultListener(ctx, conn); err != nil {
			_ = conn.Close() // nothing was written
			return nil, err
		}
		return conn, nil
	}, nil
}
