package agent

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/registry"
	"github.com/yacron2/yacron2/internal/safefile"
)

// The environment chooses the default data directory, so the lock of that directory does not keep an account from starting
// the same jobs twice. Each agent therefore registers in a place that depends only on the account. Commands find it there.

// registration is this agent's part in the registry of its account. Agent.change guards it.
type registration struct {
	entry         *registry.Entry
	hasDefaultDir bool             // the agent uses a default data directory, or runs in memory because it cannot
	socket        string           // see ownSocket
	web           httpapi.Settings // in effect, without that socket
	failure       error            // of the latest attempt to register
}

// register adds the starting agent to the registry, unless a different agent runs its jobs.
func (a *Agent) register(cfg *config.Config) error {
	r := &a.registration
	r.entry = a.opts.registry().NewEntry()
	a.down.pushFunc(r.entry.Remove)
	r.hasDefaultDir = a.opts.usesDefaultDataDir(cfg)
	isLocked := isDataDirLocked(a.dataInUse)

	endTurn := r.entry.AwaitTurn()
	defer endTurn()
	switch err := a.checkOtherAgents(dirJobsOf(cfg)); {
	case err == nil:
	case a.opts.Handover != nil: // A refusal would leave no agent.
		a.log.Warn("this agent will refuse its next start", "error", err)
	case !isLocked: // Opening a locked directory waits for an agent that is ending, and otherwise fails.
		return err
	}
	self := a.registryEntry(cfg)
	self.IsStarting = true
	a.noteRegistration(r.entry.Write(self))
	return nil
}

// checkOtherAgents returns an error if this agent and a different one have default data directories, and the other agent
// runs one of the jobs.
func (a *Agent) checkOtherAgents(jobs dirJobs) error {
	if !a.registration.hasDefaultDir {
		return nil
	}
	for _, other := range a.registration.entry.Others() {
		if shared, _ := jobs.split(other.Jobs); len(shared) > 0 {
			return fmt.Errorf("a different agent of this account (%s) already runs the job %q: stop that agent; "+
				"or, if the jobs only have the same name, set dataDir or -data-dir for one of the agents", other, shared[0].Name)
		}
	}
	return nil
}

// checkAddedJobs is checkOtherAgents for a reload. A conflict that has survived an upgrade in place does not block it.
func (a *Agent) checkAddedJobs(old, cfg *config.Config) error {
	_, added := dirJobsOf(cfg).split(dirJobsOf(old).keys())
	return a.checkOtherAgents(added)
}

// serveAPI puts the settings of the API into effect, and publishes the result.
func (a *Agent) serveAPI(web httpapi.Settings) {
	a.registration.web = web
	if socket := a.ownSocket(); socket != "" {
		web = web.WithOwnSocket(socket)
	}
	_ = a.web.Apply(web) // It logs the addresses that cannot be bound.
	a.publish()
}

// publish writes the agent's current addresses and jobs to the registry.
func (a *Agent) publish() {
	self := a.registryEntry(a.config.Load())
	self.Addresses, self.IsPrivate = a.web.URLs(), a.registration.web.IsPrivate()
	a.noteRegistration(a.registration.entry.Write(self))
}

// renewRegistration restores the entry and the agent's own socket if they have been deleted. It reports whether the result
// of registryDiagnostics has changed.
func (a *Agent) renewRegistration() bool {
	a.change.Lock()
	defer a.change.Unlock()
	if a.stopped {
		return false
	}
	before := a.registryDiagnostics()
	if socket := a.ownSocket(); socket != "" && !safefile.IsOwn(socket) {
		a.serveAPI(a.registration.web)
	} else {
		a.publish()
	}
	return len(before) != len(a.registryDiagnostics())
}

// ownSocket returns the path of the agent's own socket. It is "" if web.listen is set, or if the registry cannot be used.
func (a *Agent) ownSocket() string {
	r := &a.registration
	if !r.web.IsPrivate() || a.opts.registry() == "" || r.entry.Claim() != nil {
		return ""
	}
	if r.socket == "" {
		r.socket = a.chooseSocket()
	}
	return r.socket
}

// chooseSocket returns a path that stays the same after a restart, so that users can keep it in YACRON2_HTTP_ADDR.
func (a *Agent) chooseSocket() string {
	dir := a.opts.registry()
	if a.durable() {
		return dir.Socket(absolute(a.dataInUse))
	}
	socket := dir.Socket(strings.Join(append(a.opts.configPaths(), a.opts.NodeName), "\x00"))
	hasSocket := func(other registry.Agent) bool { return slices.Contains(other.Addresses, "unix://"+socket) }
	if slices.ContainsFunc(a.registration.entry.Others(), hasSocket) { // In memory, two agents can have the same options.
		return dir.Socket(a.instanceID)
	}
	return socket
}

// registryEntry describes this agent, without its addresses.
func (a *Agent) registryEntry(cfg *config.Config) registry.Agent {
	self := registry.Agent{PID: os.Getpid(), Config: a.opts.configPaths()}
	if a.registration.hasDefaultDir || a.isInDefaultDir {
		self.Jobs = dirJobsOf(cfg).keys()
	}
	return self
}

// noteRegistration stores the result of an attempt to register, and logs the first failure. The agent runs in any case.
func (a *Agent) noteRegistration(err error) {
	if err != nil && a.registration.failure == nil {
		a.log.Info("cannot register with the other agents and the commands of this account", "error", err)
	}
	a.registration.failure = err
}

// registryDiagnostics reports a problem if a different account has occupied the registry. A registry that only cannot be
// written is normal, for example in a read-only container.
func (a *Agent) registryDiagnostics() config.Diagnostics {
	if !errors.Is(a.registration.failure, registry.ErrOccupied) {
		return nil
	}
	return config.Diagnostics{{
		Severity: config.Warning, Ignored: true,
		Message: "the protection against a second agent with the same jobs, because " + a.registration.failure.Error(),
		Hint:    "remove that path, as root if necessary",
	}}
}
