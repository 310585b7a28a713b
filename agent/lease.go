package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/consul"
	"github.com/yacron2/yacron2/lease/etcd"
	"github.com/yacron2/yacron2/lease/kubernetes"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/store"
)

// leaseBackend adapts a lease manager to the backend interface.
type leaseBackend struct {
	*lease.Manager
	log      hclog.Logger
	settings *store.Settings
}

// Watch keeps the settings in the same store.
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

// Remove removes a node from the members, or with a lease backend declares it gone.
func (c clusterState) Remove(ctx context.Context, node string, force bool) (behind []string, err error) {
	b, ok := c.running().(*leaseBackend)
	if !ok {
		return c.agent.members.Remove(ctx, node, force)
	}
	if err = b.Remove(ctx, node); errors.Is(err, lease.ErrUnknownNode) || errors.Is(err, lease.ErrNodeAnswers) {
		err = roster.Refusal(err.Error())
	}
	return nil, err
}

// firstBeat is how long after the start of a run its node's first heartbeat may arrive.
const firstBeat = 5 * time.Second

// Unwatched is false for runs without heartbeats: those that no shared state has, and those of versions before 0.3.
func (c clusterState) Unwatched(r history.Run) bool {
	recent := func(at time.Time) bool { return time.Since(at) < firstBeat }
	v := c.View()
	if v == nil || v.Lease() == nil || r.Local || !r.AloneSince.IsZero() || recent(r.StartedAt) || c.agent.dispatcher.Reaches(r.Node) {
		return false
	}
	old := c.agent.ledger.Legacy()
	mixed := old != nil && slices.ContainsFunc(old.Ends, recent)
	return !mixed || slices.ContainsFunc(v.Lease().Others, func(n election.Candidate) bool { return n.NodeName == r.Node })
}

// leaseJobs returns what a lease backend needs to know about the jobs.
func leaseJobs(cluster *config.Cluster, set jobSet) lease.JobSet {
	jobs := lease.JobSet{ID: set.id, Tags: cluster.Tags}
	for _, job := range set.jobs {
		jobs.Placed = jobs.Placed || job.Enabled && len(job.Nodes) > 0 && job.ClusterPolicy != election.EveryNode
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

// resolver reads a secret whenever it is needed; nil if there is none.
func resolver(s config.Secret) func() (string, error) {
	if !s.IsSet() {
		return nil
	}
	return s.Resolve
}

func (a *Agent) newLease(cluster *config.Cluster, set jobSet) (backend, error) {
	id := lease.Identity{NodeName: a.node(), InstanceID: a.instanceID}
	store, timing, err := openStore(cluster, id, a.logs.Root)
	if err != nil {
		return nil, err
	}
	origin, _ := a.history.Origin()
	cfg := lease.Config{
		Backend:  cluster.Backend,
		Identity: id,
		Holder:   scheduler.HolderOf(origin),
		JobSet:   leaseJobs(cluster, set),
		Timing:   timing,
		Store:    store,
		Received: a.received,
		Metrics:  a.metrics.Sink,
		Logger:   a.logs.Root,
	}
	if a.opts.Machine != nil {
		a.opts.Machine.Connect(&cfg)
	}
	m, err := lease.New(cfg)
	if err != nil {
		_ = store.Close() // it holds nothing yet
		return nil, err
	}
	a.drains.Attach(m.SetDrained)
	return &leaseBackend{Manager: m, log: a.log, settings: a.settings}, nil
}

// checkLease checks that the section's backend could start now. An unreachable store is not an error.
func (a *Agent) checkLease(cluster *config.Cluster) error {
	store, _, err := openStore(cluster, lease.Identity{NodeName: a.node(), InstanceID: a.instanceID}, a.logs.Root)
	if err != nil {
		return err
	}
	return store.Close()
}
