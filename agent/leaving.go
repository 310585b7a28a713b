package agent

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/agent/watch"
)

// A deployment can remove the cluster.yaml that init or join has written. The member would then be a single agent,
// and repeat the jobs of its cluster. This file prevents that:
//
//   - While a voter answers, a start or a reload without the section is refused.
//   - If none answers at a start, the voters may only be slower to boot. The agent holds the cluster's jobs.
//   - If none answers at a reload, the operator is returning to a single agent. It runs all jobs, until a voter answers.

var errOthersRun = errors.New("the cluster section is gone, so this node would repeat the jobs that the other members run")

// checkLeaving refuses a configuration with which a member would run as a single agent beside its running cluster.
// It returns what the voters have said. member is nil if the node has never joined a cluster.
func checkLeaving(ctx context.Context, opts Options, cfg *config.Config, member *roster.Identity) (roster.Standing, error) {
	if cfg.Cluster != nil {
		return roster.Standing{}, nil
	}
	standing := member.AskVoters(ctx, opts.rosterDialer())
	if len(standing.Running) == 0 {
		return standing, nil
	}
	return standing, fmt.Errorf("%w (%s): restore cluster.yaml, or first stop them or use yacron2 cluster remove %s",
		errOthersRun, strings.Join(standing.Running, ", "), member.Name)
}

// leftover is a member list with other nodes, in the data directory of an agent without a cluster section. The zero
// value means that there is none.
type leftover struct {
	dataDir string
	name    string // of this node in that list
	holds   bool   // the agent does not run the cluster's jobs
}

// findLeftover returns the leftover that a new agent would find, with its identity. It asks no other node.
func findLeftover(cfg *config.Config, dataDir string) (leftover, *roster.Identity) {
	if cfg.Cluster != nil || dataDir == "" {
		return leftover{}, nil
	}
	id, _ := roster.Load(dataDir) // without a readable key, no member can be asked
	if !id.HasOtherMembers() {
		return leftover{}, nil
	}
	return leftover{dataDir: dataDir, name: id.Name, holds: true}, id
}

// leftoverAtStart is findLeftover after checkLeaving. The leftover is valid beside an error.
func leftoverAtStart(opts Options, cfg *config.Config, dataDir string) (leftover, error) {
	found, id := findLeftover(cfg, dataDir)
	standing, err := checkLeaving(context.Background(), opts, cfg, id)
	return found.after(id, standing), err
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
	id, err := roster.Load(l.dataDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return l
	}
	if !id.HasOtherMembers() {
		return leftover{}
	}
	return l.after(id, id.AskVoters(ctx, opts.rosterDialer()))
}

// after returns the leftover after the voters' answers. It stores a removal, because they may be gone by the next start.
func (l leftover) after(id *roster.Identity, standing roster.Standing) leftover {
	if standing.Removed {
		id.Removed = true
		_ = id.Save(l.dataDir) // the next start asks again
		return leftover{}
	}
	if len(standing.Running) > 0 {
		l.holds = true
	}
	return l
}

// stopsJobsOf reports whether the leftover keeps a job of a configuration from running.
func (l leftover) stopsJobsOf(cfg *config.Config) bool { return l.holds && cfg.HasClusterJobs() }

// restrict returns the configuration to put into effect. It adds the file to seen, so that its deletion causes a reload.
func (l leftover) restrict(cfg *config.Config, seen watch.Stamps) *config.Config {
	if !l.stopsJobsOf(cfg) {
		return cfg
	}
	seen.Add(l.path())
	return cfg.WithClusterJobsHeld(l.path(), "the cluster section is gone, but "+l.path()+" lists other members")
}

// diagnostics names the file and the ways out. cfg is the configuration before restrict.
func (l leftover) diagnostics(cfg *config.Config) config.Diagnostics {
	if !l.exists() {
		return nil
	}
	d := config.Diagnostic{
		Severity: config.Note,
		File:     l.path(),
		Key:      "cluster",
		Message: "this file lists other members, but there is no cluster section: " +
			"an agent that starts with it runs no Leader or PreferLeader job, and none with uses",
		Hint: "restore cluster.yaml; or, to run all jobs here, delete this file or run `yacron2 cluster remove " + l.name + "` on a voter",
	}
	if l.stopsJobsOf(cfg) {
		d.Severity = config.Warning
		d.Ignored = true
	}
	return config.Diagnostics{d}
}
