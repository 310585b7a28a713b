package base

import (
	"cmp"
	"errors"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/registry"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/internal/shell"
)

// This file finds the agent for a command without -address.

// localAgents is the result of findLocalAgent.
type localAgents struct {
	address string           // of the agent to ask
	all     []registry.Agent // An agent that is not registered has only its address.
	warning error            // why the registry cannot be used
}

// findLocalAgent finds the agents that this account runs, and the agent of the package. It chooses the first socket on
// which an agent answers: the account's socket, the other private sockets, and then the package's socket. Otherwise it
// chooses the default TCP address.
func (e *Env) findLocalAgent() (found localAgents) {
	found.all, found.warning = e.Account.Registry.Agents()
	found.all = slices.DeleteFunc(found.all, func(a registry.Agent) bool { return a.IsStarting })
	slices.SortFunc(found.all, func(a, b registry.Agent) int { return slices.Compare(a.Addresses, b.Addresses) })

	sockets := []string{e.Account.Socket}
	for _, a := range found.all {
		if a.IsPrivate && len(a.Addresses) > 0 {
			sockets = append(sockets, strings.TrimPrefix(a.Addresses[0], "unix://"))
		}
	}
	for _, socket := range sockets {
		// Where accounts share a state directory, a different account could have put its socket there.
		if safefile.IsOwn(socket) && probe("unix", socket) == nil {
			found.add("unix://" + socket)
		}
	}

	tcp := e.tcpAddress()
	if e.Socket != "" {
		err := probe("unix", e.Socket)
		isLastChoice := found.address == "" && errors.Is(err, fs.ErrPermission) && probe("tcp", strings.TrimPrefix(tcp, "http://")) != nil
		if err == nil || isLastChoice { // The error of the request then says who may open the socket.
			found.add("unix://" + e.Socket)
		}
	}
	found.address = cmp.Or(found.address, tcp)
	return found
}

func (e *Env) tcpAddress() string { return cmp.Or(e.TCPAddress, api.DefaultAddress) }

// add notes that an agent answers at an address. The first such address is chosen.
func (l *localAgents) add(address string) {
	l.address = cmp.Or(l.address, address)
	if !slices.ContainsFunc(l.all, listensAt(address)) {
		l.all = append(l.all, registry.Agent{Addresses: []string{address}})
	}
}

// listensAt returns a test of whether an agent has an address. A socket can have several paths, as in /run and /var/run.
func listensAt(address string) func(registry.Agent) bool {
	socket, _ := os.Stat(strings.TrimPrefix(address, "unix://"))
	isSame := func(other string) bool {
		otherSocket, _ := os.Stat(strings.TrimPrefix(other, "unix://"))
		return other == address || os.SameFile(socket, otherSocket)
	}
	return func(a registry.Agent) bool { return slices.ContainsFunc(a.Addresses, isSame) }
}

// OtherAgents describes the agents that the command does not ask.
func (c *Command) OtherAgents() []string {
	return lists.Map(slices.DeleteFunc(slices.Clone(c.local.all), listensAt(c.local.address)), agentText)
}

// agentText describes an agent, with the option that selects it.
func agentText(a registry.Agent) string {
	if len(a.Addresses) == 0 {
		return a.String() + ", which has no API"
	}
	option := shell.Join("-address", a.Addresses[0])
	if a.PID == 0 {
		return option
	}
	return option + " (" + a.String() + ")"
}

// probe returns nil if a process accepts connections at an address.
func probe(network, address string) error {
	conn, err := net.DialTimeout(network, address, time.Second)
	if err != nil {
		return err
	}
	return conn.Close()
}

// checkOneAgent refuses a change if the command has found several agents. A command that only reads names the others.
func (c *Command) checkOneAgent() error {
	if c.local.warning != nil {
		c.Warnf("cannot list the agents of this account: %v", c.local.warning)
	}
	if len(c.local.all) < 2 {
		return nil
	}
	if c.uses == ChangesAgent {
		several := Usagef("%d agents are running: choose one with -address or %s", len(c.local.all), EnvAddress)
		several.Hints = lists.Map(c.local.all, agentText)
		return several
	}
	if !c.NamesOtherAgents {
		c.Warnf("%d agents are running, and this is the answer of %s", len(c.local.all), c.local.address)
		for _, other := range c.OtherAgents() {
			c.Hintf("other agent: %s", other)
		}
	}
	return nil
}
