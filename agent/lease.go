package agent

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/consul"
	"github.com/yacron2/yacron2/lease/etcd"
	"github.com/yacron2/yacron2/lease/kubernetes"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/store"
)

// leaseBackend adapts a lease manager to the backend interface.
type leaseBackend struct {
	*lease.Manager
	log      hclog.Logger
	settings *store.Settings
	exit     atomic.Pointer[func() error] // set during a shutdown; see Agent.storeResults
}

// Stop retries the last writes if the agent is shutting down, but not for a reload or an upgrade in place.
func (b *leaseBackend) Stop(ctx context.Context) error {
	if exit := b.exit.Load(); exit != nil {
		return (*exit)()
	}
	return b.Manager.Stop(ctx)
}

// Watch registers the watcher, and connects the cluster-wide settings to the same store.
func (b *leaseBackend) Watch(w store.Watcher) {
	b.Manager.Watch(b.settings.Share(b.Manager, func() bool { return b.View().IsLeader() }, w))
}

// Adopt also rechecks the credentials, so that a reload picks up renewals.
func (b *leaseBackend) Adopt(plan *backendPlan, set jobSet) {
	cluster := plan.cluster
	if err := b.Reload(); err != nil {
		b.log.Warn("cannot reload lease store credentials; keeping the previous ones", "error", err)
	}
	b.SetJobSet(leaseJobs(cluster, set))
}

// RemoveNode declares a node gone.
func (b *leaseBackend) RemoveNode(ctx context.Context, node string, _ bool) (behind []string, err error) {
	err = b.Remove(ctx, node)
	if errors.Is(err, lease.ErrUnknownNode) || errors.Is(err, lease.ErrNodeAnswers) {
		return nil, roster.Refusal(err.Error())
	}
	return nil, err
}

func (b *leaseBackend) Replication() (replication.Network, replication.Board) { return nil, b.Manager }

// CompareClocks does nothing, because the manager notices a clock jump by itself.
func (*leaseBackend) CompareClocks() {}

// A lease backend has no roster, no files and no connections between nodes.

func (*leaseBackend) RosterState() roster.Cluster                    { return roster.Cluster{} }
func (*leaseBackend) CheckBarred()                                   {}
func (*leaseBackend) DiskFailure() error                             { return nil }
func (*leaseBackend) CertificateExpiry() (own, authority pki.Expiry) { return own, authority }
func (*leaseBackend) Fleet() []gossip.FleetNode                      { return nil }
func (*leaseBackend) Timeouts() map[string][]time.Time               { return nil }
func (*leaseBackend) PrepareHandover()                               {}

// runningLease returns the running backend if it is a lease backend, or nil.
func (a *Agent) runningLease() *leaseBackend {
	b, _ := a.coordination.running().(*leaseBackend)
	return b
}

var errNoContact = errors.New("the agent has not reached its lease store since it started: yacron2 status shows the cause")

// firstContact returns an error until an agent with a lease backend has written to its store. A later outage does
// not bring the error back, so a readiness probe stops a broken rollout without taking working pods out of service.
func (a *Agent) firstContact() error {
	if b := a.runningLease(); b != nil && b.HasReachedStore() {
		a.contacted.Store(true) // A reload can replace the backend.
	}
	cluster := a.config.Load().Cluster
	usesLease := cluster != nil && cluster.Gossip == nil
	if usesLease && !a.contacted.Load() {
		return errNoContact
	}
	return nil
}

// leaseJobs returns what a lease backend needs to know about the jobs.
func leaseJobs(cluster *config.Cluster, set jobSet) lease.JobSet {
	jobs := lease.JobSet{JobSet: set.ids, Tags: cluster.Tags, Placed: set.sendsProblems}
	for _, job := range set.jobs {
		needsCertainNodes := len(job.Nodes) > 0 || job.ClusterPolicy == election.EveryNode
		usesFollowers := job.Spreads(true) || job.RetriesElsewhere()
		jobs.Placed = jobs.Placed || job.Enabled && needsCertainNodes || usesFollowers && !job.SwitchedOff()
	}
	return jobs
}

// openStore returns the store of a lease backend and its timing parameters.
func openStore(cluster *config.Cluster, id lease.Identity, log hclog.Logger) (lease.Store, lease.Timing, error) {
	timeout := cluster.ConnectTimeout
	if c := cluster.Etcd; c != nil {
		s, err := etcd.New(etcd.Config{
			Identity:       id,
			ConnectTimeout: timeout,
			Logger:         log,
			Endpoints:      c.Endpoints,
			ElectionName:   c.ElectionName,
			TTL:            c.TTL,
			Username:       c.Username,
			Password:       resolver(c.Password),
			CA:             c.TLS.CA,
			Cert:           c.TLS.Cert,
			Key:            c.TLS.Key,
		})
		return s, etcd.Timing(c.TTL), err
	}
	if c := cluster.Consul; c != nil {
		s, err := consul.New(consul.Config{
			Identity:       id,
			ConnectTimeout: timeout,
			Logger:         log,
			Address:        c.Address,
			Datacenter:     c.Datacenter,
			Namespace:      c.Namespace,
			Partition:      c.Partition,
			ElectionKey:    c.Key,
			TTL:            c.SessionTTL,
			LockDelay:      c.LockDelay,
			Token:          resolver(c.Token),
			CA:             c.TLS.CA,
			Cert:           c.TLS.Cert,
			Key:            c.TLS.Key,
		})
		return s, consul.Timing(c.SessionTTL), err
	}
	if c := cluster.Kubernetes; c != nil {
		s, err := kubernetes.New(kubernetes.Config{
			Identity:       id,
			ConnectTimeout: timeout,
			Logger:         log,
			HolderIdentity: c.Identity,
			LeaseName:      c.LeaseName,
			LeaseNamespace: c.LeaseNamespace,
			Duration:       c.LeaseDuration,
			RenewDeadline:  c.RenewDeadline,
			RetryPeriod:    c.RetryPeriod,
			Kubeconfig:     c.Kubeconfig,
			APIServer:      c.APIServer,
			ClientLibrary:  c.ClientLibrary,
		})
		return s, kubernetes.Timing(c.LeaseDuration, c.RenewDeadline, c.RetryPeriod), err
	}
	return nil, lease.Timing{}, fmt.Errorf("this version has no %s backend", cluster.Backend)
}

// resolver returns a function that reads the secret on each call, or nil if the secret is not set.
func resolver(s config.Secret) func() (string, error) {
	if !s.IsSet() {
		return nil
	}
	return s.Resolve
}

func (b *backends) newLease(cluster *config.Cluster, set jobSet) (backend, error) {
	id := lease.Identity{NodeName: b.node(), InstanceID: b.instanceID}
	store, timing, err := openStore(cluster, id, b.logs.Root)
	if err != nil {
		return nil, err
	}
	replicaID, _ := b.history.ReplicaID()
	cfg := lease.Config{
		Backend:  cluster.Backend,
		Identity: id,
		Holder:   scheduler.HolderOf(replicaID),
		JobSet:   leaseJobs(cluster, set),
		Timing:   timing,
		Store:    store,
		Now:      b.opts.now,
		Received: b.importPages,
		Metrics:  b.metrics.Sink,
		Logger:   b.logs.Root,
	}
	if b.opts.Machine != nil {
		b.opts.Machine.Connect(&cfg)
	}
	m, err := lease.New(cfg)
	if err != nil {
		_ = store.Close() // it holds nothing yet
		return nil, err
	}
	b.drains.Attach(m.SetDrained)
	return &leaseBackend{Manager: m, log: b.log, settings: b.membership.settings}, nil
}

// checkLease checks that the section's backend could start now. An unreachable store is not an error.
func (b *backends) checkLease(cluster *config.Cluster) error {
	store, _, err := openStore(cluster, lease.Identity{NodeName: b.node(), InstanceID: b.instanceID}, b.logs.Root)
	if err != nil {
		return err
	}
	return store.Close()
}

// importPages imports the records that other nodes wrote to the lease store.
func (b *backends) importPages(pages []lease.Page) {
	for _, p := range pages {
		if err := b.replicator.Received(p.Data); err != nil {
			b.log.Warn("the records of another node cannot be read", "node", p.NodeName, "error", err)
		}
	}
	b.replicator.PagesRead()
}
