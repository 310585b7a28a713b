package config

import (
	"cmp"
	"fmt"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// warnSimultaneous warns if at least ten jobs, and more than a quarter of all, start at one instant.
func (l *loader) warnSimultaneous(raw []rawJob) {
	groups := map[schedule.Key][]*node{}
	total := 0
	for _, r := range raw {
		if j := r.job; j.Schedule != nil && len(j.After) == 0 && j.Enabled && !j.Schedule.Reboot() {
			total++
			if key := j.Schedule.Key(j.Timezone); j.Schedule.FixedTime() {
				groups[key] = append(groups[key], r.own)
			}
		}
	}
	for _, jobs := range groups {
		if n := len(jobs); n >= 10 && 4*n > total {
			l.warn(jobs[0].get("schedule").pos, "jobs", fmt.Sprintf("%d of %d jobs start at the same instant as this one", n, total), "spread them over several minutes")
		}
	}
}

// warnNoDataDir warns that chains and catch-up need a data directory.
func (l *loader) warnNoDataDir(raw []rawJob) {
	const hint = "set dataDir at the top level"
	for _, r := range raw {
		switch j := r.job; {
		case l.cfg.DataDir != "":
			return
		case len(j.After) > 0:
			l.warn(r.own.get("after").pos, "after", "chains need a dataDir: without it, rounds in progress are lost when the agent restarts", hint)
			return
		case j.OnMissed == scheduler.MissedRunOnce || j.OnMissed == scheduler.MissedRunAll:
			at := cmp.Or(r.own.get("onMissed"), r.defaults.get("onMissed")).pos
			l.warn(at, "onMissed", "onMissed "+string(j.OnMissed)+" needs a dataDir: without it, firings missed while the agent was down cannot be detected", hint)
			return
		}
	}
}

// MaxLeaseJobs is the number of Leader jobs whose claims fit in a Kubernetes Lease.
const MaxLeaseJobs = 10_000

// leaderJobs checks that the backend can store the claims or votes of the Leader jobs.
func (l *loader) leaderJobs() {
	found, enabled := false, 0
	for _, j := range l.cfg.Jobs {
		if j.ClusterPolicy == election.Leader {
			found = true
			if j.Enabled {
				enabled++
			}
		}
	}
	switch c := l.cfg.Cluster; {
	case c == nil:
	case c.Kubernetes != nil && enabled > MaxLeaseJobs:
		l.fail(l.clusterAt, "cluster.backend", fmt.Sprintf("a Kubernetes Lease can store claims for at most %d jobs with clusterPolicy Leader, and there are %d", MaxLeaseJobs, enabled),
			"give some of them another clusterPolicy, or use another backend")
	case c.Gossip != nil && c.ElectLeader && found && l.cfg.DataDir == "":
		l.note(l.clusterAt, "dataDir", "without dataDir a node loses its votes on restart: if most nodes restart within a few seconds, Leader jobs that are due then do not run",
			"set dataDir on each node, or restart one node at a time, some seconds apart")
	}
}
