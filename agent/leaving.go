package agent

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/agent/watch"
)

// A deployment can remove the cluster.yaml that "cluster init" or "cluster join" wrote. The member would then
// be a single agent, and repeat the jobs of its cluster. This file prevents that:
//
//   - If any voter responds, the agent refuses to start or reload without a cluster section.
//   - If no voter responds at startup, the voters may simply be slower to boot. The agent starts, but does not
//     run the cluster's jobs.
//   - If no voter responds during a reload, the operator is assumed to be switching back to a single agent.
//     The agent runs all jobs until a voter responds.

var errOthersRun = errors.New("the cluster section is missing from the configuration, so this node would repeat the jobs that the other members run")

// checkLeaving refuses a configuration with which a member would run as a single agent while its cluster is
// still running. It returns what the voters have said. member is nil if the node has never joined a cluster.
func checkLeaving(ctx context.Context, opts Options, cfg *config.Config, member *roster.Identity) (roster.MembershipStatus, error) {
	if cfg.Cluster != nil {
		return roster.MembershipStatus{}, nil
	}
	status := member.AskVoters(ctx, opts.rosterDialer())
	if len(status.Running) == 0 {
		return status, nil
	}
	return status, fmt.Errorf("%w (%s): restore %s, or stop the other members first, or run yacron2 cluster remove %s",
		errOthersRun, strings.Join(status.Running, ", "), filesToRestore(cfg, opts.DataDirFor(cfg)), member.Name)
}

// leftover describes a member list that remains in the data directory after the cluster section was removed,
// and that still lists other nodes. The zero value means that there is none.
type leftover struct {
	dataDir string
	name    string // of this node in that list
	holds   bool   // the agent does not run the cluster's jobs
	refusal error  // why the list cannot be read; nil if it lists other members
}

// findLeftover looks for a leftover member list in the data directory, and also returns this node's stored
// identity. It asks no other node.
func findLeftover(cfg *config.Config, dataDir string) (leftover, *roster.Identity) {
	if cfg.Cluster != nil || dataDir == "" {
		return leftover{}, nil
	}
	id, err := roster.Find(dataDir)
	if err != nil { // Without the key, no member can be asked.
		return leftover{dataDir: dataDir, holds: true, refusal: err}, nil
	}
	if !id.HasOtherMembers() {
		return leftover{}, nil
	}
	return leftover{dataDir: dataDir, name: id.Name, holds: true}, id
}

// leftoverAtStart finds a leftover member list and checks it with the voters. The result is valid even if an
// error is returned.
func leftoverAtStart(opts Options, cfg *config.Config, dataDir string) (leftover, error) {
	found, id := findLeftover(cfg, dataDir)
	status, err := checkLeaving(context.Background(), opts, cfg, id)
	return found.after(id, status), err
}

// leftoverAtReload returns the leftover for the next configuration of a running agent.
func (a *Agent) leftoverAtReload(ctx context.Context, cfg *config.Config) leftover {
	if cfg.Cluster != nil {
		return leftover{}
	}
	if id := a.membership.roster.Identity(); id.HasOtherMembers() { // This reload removes the section.
		return leftover{dataDir: a.dataInUse, name: id.Name}
	}
	return a.leftover.review(ctx, a.opts)
}

func (l leftover) exists() bool { return l.dataDir != "" }

func (l leftover) path() string { return filepath.Join(l.dataDir, roster.FileName) }

// review reads the file again, and asks the voters.
func (l leftover) review(ctx context.Context, opts Options) leftover {
	if !l.exists() {
		return l
	}
	id, err := roster.Find(l.dataDir)
	if err != nil {
		return l
	}
	if !id.HasOtherMembers() {
		return leftover{}
	}
	l.name, l.refusal = id.Name, nil
	return l.after(id, id.AskVoters(ctx, opts.rosterDialer()))
}

// after updates the leftover with the voters' answers. If this node was removed from the cluster, that fact is
// saved, because the voters may be unreachable at the next start.
func (l leftover) after(id *roster.Identity, status roster.MembershipStatus) leftover {
	if status.Removed {
		id.Removed = true
		_ = id.Save(l.dataDir) // the next start asks again
		return leftover{}
	}
	if len(status.Running) > 0 {
		l.holds = true
	}
	return l
}

// stopsJobsOf reports whether the leftover member list prevents any job in cfg from running.
func (l leftover) stopsJobsOf(cfg *config.Config) bool { return l.holds && cfg.HasClusterJobs() }

// restrict returns the configuration to put into effect. It adds the file of the member list to seen, so that
// deleting the file causes a reload.
func (l leftover) restrict(cfg *config.Config, seen *watch.Stamps) *config.Config {
	if !l.stopsJobsOf(cfg) {
		return cfg
	}
	seen.Add(l.path())
	return cfg.WithClusterJobsHeld(l.path(), "the cluster section is gone, but "+l.path()+" "+l.finding())
}

// finding says what the file shows.
func (l leftover) finding() string {
	if l.refusal != nil {
		return "may list other members (" + l.refusal.Error() + ")"
	}
	return "lists other members"
}

// diagnostics describes the leftover member list and how to resolve it. Pass the configuration from before the
// call of restrict.
func (l leftover) diagnostics(cfg *config.Config) config.Diagnostics {
	if !l.exists() {
		return nil
	}
	d := config.Diagnostic{
		Severity: config.Note,
		File:     l.path(),
		Key:      "cluster",
		Message: "this file " + l.finding() + ", but there is no cluster section: " +
			"the agent will not run Leader jobs, PreferLeader jobs, or jobs that use a limit",
		Hint: "restore cluster.yaml; or, to run all jobs here, delete this file",
	}
	if l.refusal == nil {
		d.Hint += " or run `yacron2 cluster remove " + l.name + "` on a voter"
	}
	if l.stopsJobsOf(cfg) {
		d.Severity = config.Warning
		d.Ignored = true
	}
	return config.Diagnostics{d}
}
