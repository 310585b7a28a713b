package agentsim

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

const (
	maintenanceFrom  = 30 * time.Second
	maintenanceEvery = 20 * time.Second
)

// addBeats adds jobs that are due every second, so that each change meets some of their grants.
func (e edition) addBeats() {
	for i, policy := range []string{leader, leader, leader, leader, prefer, prefer} {
		e[fmt.Sprint("beat-", i)] = job{"schedule": "* 0-2 * * * * *", "clusterPolicy": policy, "lasts": 150 * i}
	}
}

func isBeat(job string) bool { return strings.HasPrefix(job, "beat-") }

// planMaintenance makes one change after the other, each just as jobs are being granted.
func (w *world) planMaintenance() {
	for at := maintenanceFrom; at <= faultsTo; at += maintenanceEvery {
		w.after(at+4*w.net.latency-w.upTo(pick[time.Duration](w, 6, 30)*w.net.latency), w.maintain)
	}
}

func (w *world) maintain() {
	if w.joins && w.rand.IntN(3) > 0 {
		w.expel()
		return
	}
	n := pick(w, w.nodes[0], pick(w, w.nodes...))
	f, length := fault{nodes: []*node{n}, from: time.Now(), kind: pick(w, "stop", "section", "drain", "reload")}, pick(w, time.Second, 3*time.Second, w.upTo(3*time.Second))
	switch f.kind {
	case "stop":
		n.running.stop(n.running.alive)
		w.during(f, length, n.start)
	case "section":
		n.timeout = 1 - n.timeout
		n.load()
		w.during(f, 0, func() {})
	case "drain":
		asked := pick(w, w.nodes...).running
		w.background.Go(func() { w.drain(asked, n) })
		w.during(f, 2*time.Second+length, func() { w.post("/undrain?node="+n.name, nil) })
	case "reload":
		j := maps.Clone(w.editions[0]["rover"])
		j["lasts"] = len(w.editions)
		if w.addEdition("rover", j); w.applies {
			w.apply()
		} else {
			w.loadAll(f.kind)
		}
	}
}

// drain drains a node, and checks that all nodes know it two round trips after the response. Until they agree, a job
// may have no owner.
func (w *world) drain(asked *machine, n *node) {
	if err := asked.call(http.MethodPost, "/drain?node="+n.name, nil, nil); err != nil {
		w.broken("not drained", err)
	}
	if sleep(4 * w.net.latency); w.leases {
		sleep(time.Second) // see store.Store.Watch
	}
	for _, other := range w.nodes {
		var c api.Cluster
		if err := other.running.call(http.MethodGet, "/cluster", nil, &c); err != nil || len(c.Drained) != 1 {
			w.broken("a drain is not known", other.name, w.net.latency, err)
		}
	}
}

// usualDelay is the latest that a job starts without any fault. If a pool shares a lease store, each other node may
// write twice before this node's turn: for its starts, and for its results.
func (w *world) usualDelay() time.Duration {
	write := 20 * w.net.latency
	if w.pools && w.leases {
		write *= time.Duration(1 + 2*(len(w.nodes)-1))
	}
	return 100*time.Millisecond + write
}

// checkMaintenance checks that planned changes cost nothing: each firing runs once and on time, and no run is lost.
func (n *node) checkMaintenance(processes []*process, records []api.RunRecord) {
	starts := make(map[attempt][]*process)
	for _, p := range processes {
		starts[p.attempt] = append(starts[p.attempt], p)
	}
	for _, name := range n.editions[0].names() {
		for at := maintenanceFrom; at <= faultsTo+maintenanceEvery && isBeat(name) && n == n.nodes[0]; at += time.Second {
			if first := (attempt{name, n.began.Add(at).UTC(), 1}); len(starts[first]) != 1 {
				n.broken("not once during maintenance", name, clock(first.firing), starts[first])
			} else if p := starts[first][0]; p.result.StartedAt.Sub(first.firing) > n.usualDelay() {
				n.broken("late during maintenance", n.net.latency, p)
			}
		}
	}
	for _, r := range records {
		if r.Status == api.OutcomeLost {
			n.broken("lost during maintenance", n.name, r.Job, clock(r.Run.Firing.Time), r.Run.FailReason)
		}
	}
}
