package realstore

import (
	"fmt"
	"strings"
	"testing"
)

// Store is a running store of any kind, for the agents of a testcluster.Cluster.
type Store struct {
	URL string
	// Kill ends its processes, Start starts them on the same data, Pause and Resume stop and continue them.
	Kill, Start, Pause, Resume func()

	backend string
	keys    func(url string) string // of the backend's section
}

// Section returns the testcluster.Settings.Store of a node that reaches the store at a URL, which can be that of a
// proxy. settings are more keys of the backend, such as "ttl: 3, electionName: x", or "".
func (s Store) Section(url, settings string) string {
	return fmt.Sprintf("backend: %s\n%[1]s: {%s}\n", s.backend, strings.TrimSuffix(s.keys(url)+", "+settings, ", "))
}

// Store describes an etcd of one member, without TLS or users.
func (e *Etcd) Store() Store {
	return Store{URL: e.Endpoints()[0], backend: "etcd", keys: func(url string) string { return fmt.Sprintf("endpoints: [%q]", url) },
		Kill: func() { e.Kill() }, Start: func() { e.Start() }, Pause: func() { e.Pause() }, Resume: func() { e.Resume() }}
}

// Store describes a Consul without ACLs.
func (c *Consul) Store() Store {
	return Store{URL: c.URL, backend: "consul", keys: func(url string) string { return fmt.Sprintf("address: %q", url) },
		Kill: c.Kill, Start: c.Start, Pause: c.Pause, Resume: c.Resume}
}

// Store creates an account with the rules, and describes the namespace for agents that use it.
func (n *Namespace) Store(tb testing.TB, rules []Rule) Store {
	tb.Helper()
	s, token := n.Server, n.Account(tb, "agent", rules...)
	keys := func(url string) string {
		return fmt.Sprintf("leaseNamespace: %s, kubeconfig: %q", n.Name, n.Kubeconfig(tb, url, token))
	}
	return Store{URL: s.URL, backend: "kubernetes", keys: keys,
		Kill: s.Kill, Start: func() { s.Start(tb) }, Pause: func() { s.Pause(tb) }, Resume: func() { s.Resume(tb) }}
}
