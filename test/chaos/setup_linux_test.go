package chaos

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// setup is a kind of cluster.
type setup struct {
	judge.Setup
	spread, wipe bool
	apply        bool // its jobs come from yacron2 apply, which replaces the reloads
	edit         bool // further reloads change the chain
	rename       bool // further reloads rename jobs
	slow         bool // links are also delayed
	disk         bool // disks also hang or are full; it needs root
	full         bool // disks are full while their agents stop, crash or are upgraded in place; it needs root
	hang         bool // one run hangs while later runs succeed, and no fault ends jobs
	finish       bool // one run with lostAfter is interrupted by long faults
	clock        bool // the wall clock of one node at a time is wrong
	burst        bool // many jobs are due at once
	bystanders   bool // some confined workers are not on the voters' shortlists
	packets      bool // its nodes are in network namespaces, where packets are dropped; it needs root
	soak         bool // one cluster runs many jobs for the whole time, and its resource usage must not grow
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
		case option == "workers" && s.gossip():
			s.addWorkers()
		case option == "confined" && s.gossip():
			s.addConfined(confinedNodes...)
		case option == "bystanders" && s.Confined != nil:
			s.addConfined(reserveNodes...)
			s.bystanders = true
		case option == "apply" && s.Store == "":
			s.apply = true
		case option == "edit":
			s.edit = true
		case option == "rename":
			s.rename = true
		case option == "slow" && !s.single():
			s.slow = true
		case option == "disk" && !s.single():
			s.disk = true
		case option == "full":
			s.full = true
		case option == "tiny":
			s.full, s.NoReserve = true, true
			s.Rules = judge.RulesWithoutReserve()
		case option == "deploy" && !s.gossip():
			s.Deploys = true
		case options == "hang":
			s.hang = true
		case options == "finish":
			s.addFinish()
		case option == "clock" && !s.single():
			s.clock = true
		case option == "burst":
			s.burst = true
		case option == "upgrade":
			s.Upgrades = true
		case option == "packets" && s.gossip():
			s.packets = true
			s.Failover = 12 * time.Second // TCP retransmits later and later
		case option == "volatile" && s.gossip():
			s.Volatile = true
			// A majority without its data does not know what is unrecorded.
			s.Rules = []string{judge.AgentFailed, judge.RanTwice}
		case options == "soak" && s.gossip():
			s.soak = true
			// The other rules are written for the usual workload.
			s.Rules = []string{judge.AgentFailed, judge.RanTwice, judge.UnrecordedFiring, judge.WrongSkip}
		default:
			return s, fmt.Errorf("setup %q: +%s is unknown or does not fit; test/README.md lists the options", name, option)
		}
	}
	if s.hasWorkers() && (s.wipe || s.apply || s.packets || s.Volatile) {
		return s, fmt.Errorf("setup %q: +workers and +confined do not fit +wipe, +join, +apply, +packets or +volatile", name)
	}
	if s.clock && (s.Upgrades || s.Joins || s.hasDisks()) {
		return s, fmt.Errorf("setup %q: +clock needs the other nodes to be healthy, so it excludes +upgrade, +join, +workers, +confined, +disk, +full and +tiny", name)
	}
	if s.Upgrades && (s.hasDisks() || s.Deploys) {
		return s, fmt.Errorf("setup %q: +upgrade does not fit +disk, +full, +tiny or +deploy", name)
	}
	if s.apply && s.wipe {
		return s, fmt.Errorf("setup %q: the rules expect a wiped node to keep its jobs, which it does not with +apply", name)
	}
	if s.apply && s.edit {
		return s, fmt.Errorf("setup %q: +edit changes the files, and +apply has no jobs in them", name)
	}
	if s.rename && (s.apply || s.edit || s.Volatile) {
		return s, fmt.Errorf("setup %q: +rename does not fit +apply, +edit or +volatile", name)
	}
	if s.packets && (s.Joins || s.slow) {
		return s, fmt.Errorf("setup %q: +join and +slow need the proxies that +packets replaces", name)
	}
	if s.Volatile && (s.wipe || s.hasDisks() || s.apply) {
		return s, fmt.Errorf("setup %q: +wipe, +join, +disk, +full, +tiny and +apply need a dataDir", name)
	}
	// The rules about the pipeline make no exceptions for wrong clocks and failing disks.
	s.Pipeline = s.Rules == nil && !s.clock && !s.hasDisks()
	return s, nil
}

func (s setup) single() bool { return len(s.Nodes) == 1 }
func (s setup) gossip() bool { return !s.single() && s.Store == "" }

func (s setup) hasOptions() bool { return strings.Contains(s.Name, "+") }
func (s setup) hasWorkers() bool { return s.Workers != nil || s.Confined != nil }

// binary returns the path of the agent with which the nodes begin.
func (s setup) binary(t *testing.T) string {
	switch {
	case s.Upgrades:
		return testcluster.PreviousBinary(t)
	case s.clock:
		return shiftedBinary(t)
	}
	return testcluster.Binary(t)
}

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
