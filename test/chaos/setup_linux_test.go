package chaos

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/realstore"
)

// setup is a kind of cluster. All its nodes have a dataDir.
type setup struct {
	judge.Setup
	spread, wipe bool
	apply        bool // its jobs come from yacron2 apply, which replaces the reloads
	edit         bool // further reloads change the chain
	slow         bool // links are also delayed
	disk         bool // disks also hang or are full; it needs root
	burst        bool // many jobs are due at once
}

// parseSetup reads a name such as gossip5+spread+wipe.
func parseSetup(name string) (setup, error) {
	backend, options, _ := strings.Cut(name, "+")
	s := setup{Setup: judge.Setup{Name: name, Nodes: []string{"a", "b", "c"}, Failover: 6 * time.Second}}
	switch backend {
	case "single":
		s.Nodes, s.Failover = []string{"a"}, 3*time.Second
	case "gossip3":
	case "gossip5":
		s.Nodes = []string{"a", "b", "c", "d", "e"}
	case "etcd", "kubernetes":
		s.Store, s.Failover = backend, 12*time.Second
	case "consul": // its shortest session lasts up to 20 s
		s.Store, s.Failover = backend, 25*time.Second
	default:
		return s, fmt.Errorf("setup %q: want single, gossip3, gossip5, etcd, consul or kubernetes", name)
	}
	for option := range strings.FieldsFuncSeq(options, func(r rune) bool { return r == '+' }) {
		switch {
		case option == "spread" && s.gossip():
			s.spread = true
		case option == "wipe" && !s.single():
			s.wipe = true
		case option == "join" && s.gossip():
			s.Joins, s.wipe = true, true
		case option == "apply" && s.Store == "":
			s.apply = true
		case option == "edit":
			s.edit = true
		case option == "slow" && !s.single():
			s.slow = true
		case option == "disk" && !s.single():
			s.disk = true
		case option == "burst":
			s.burst = true
		default:
			return s, fmt.Errorf("setup %q: the options are +edit, +burst, +spread and +join for gossip, +wipe, +slow and +disk for any cluster, and +apply without a store", name)
		}
	}
	if s.apply && s.wipe {
		return s, fmt.Errorf("setup %q: the rules expect a wiped node to keep its jobs, which it does not with +apply", name)
	}
	if s.apply && s.edit {
		return s, fmt.Errorf("setup %q: +edit changes the files, and +apply has no jobs in them", name)
	}
	return s, nil
}

func (s setup) single() bool { return len(s.Nodes) == 1 }
func (s setup) gossip() bool { return !s.single() && s.Store == "" }

// beat returns the interval of the instants at which many jobs are due, and for how many seconds they are being started.
func (s setup) beat() (every time.Duration, starting float64) {
	if s.burst {
		return burstPeriod, 0.4
	}
	return 2 * time.Second, 0.04
}

// tag is given to the nodes in tagged.
const tag = "db"

var tagged = []string{"b", "c"}

// link is a proxy through which a node reaches another node or the store.
type link struct {
	*realstore.Proxy
	from, to string // to is "" for the store
	cuts     int    // faults in effect
}

// crosses reports whether a link leads into or out of a group of nodes.
func (l *link) crosses(group []string) bool {
	return slices.Contains(group, l.from) != slices.Contains(group, l.to)
}

// startStore returns a running etcd, Consul or Kubernetes API server, and the agents' settings for it.
func startStore(t *testing.T, name string) (store realstore.Store, settings string) {
	switch name {
	case "etcd":
		return realstore.StartEtcd(t, realstore.EtcdOptions{}).Store(), "ttl: 6"
	case "consul":
		return realstore.StartConsul(t, realstore.ConsulOptions{}).Store(), "sessionTTL: 10"
	}
	return realstore.StartAPIServer(t).Namespace(t).Store(t, realstore.WatcherRules("yacron2-leader")),
		"leaseDurationSeconds: 6, renewDeadlineSeconds: 4, retryPeriodSeconds: 1"
}
