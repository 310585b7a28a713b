package chaos

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// applyEvery is the pause between two applies. They are no faults, so the rules make no exception for them.
const applyEvery = 2300 * time.Millisecond

// enableApply replaces the jobs of the nodes with an apply section. It returns a function that applies the jobs
// through a node, with or without the extra one, and with a new script.
func (r *run) enableApply() func(n *testcluster.Node, extra bool) error {
	key, binary := testutil.SSHKey(r.t, "checker"), testcluster.Binary(r.t)
	for _, n := range r.cluster.Nodes {
		n.WriteFile("signers", testutil.PublicKeys(r.t, key))
		n.WriteFile("jobs.yaml", "apply: {signers: signers}\n")
	}
	dirs := map[bool]string{false: r.t.TempDir(), true: r.t.TempDir()}
	for extra, dir := range dirs {
		r.must(os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(r.setup.jobsFile(r.jobs, &r.evidence, hook(), extra)), 0o600))
	}
	attempts := 0
	return func(n *testcluster.Node, extra bool) error {
		attempts++
		stamp := fmt.Sprint("deployment-", attempts)
		r.writeScript(dirs[extra], stamp)
		defer r.collectStamps(n)
		if out, err := exec.CommandContext(r.ctx, binary, "apply", "-address", n.API(), "-auto-approve", "-key", key, "-m", stamp, dirs[extra]).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}
}

// startApplying starts the agents and applies the jobs. It goes on to add and remove the extra job, through any
// node that is up, until the faults have ended.
func (r *run) startApplying() {
	apply, extra := r.enableApply(), false
	r.cluster.Start()
	for _, n := range r.cluster.Nodes {
		n.AwaitAPI()
		testcluster.Eventually(r.t, "the first version", func() error { return apply(n, extra) })
	}
	r.background.Go(func() {
		r.every(applyEvery, func() {
			var healed bool
			r.withEvidence(func(e *judge.Evidence) { healed = !e.Healed.IsZero() })
			if nodes := r.up(r.setup.Nodes); len(nodes) > 0 && !healed && apply(nodes[rand.IntN(len(nodes))], !extra) == nil {
				extra = !extra
			}
		})
	})
}

// expectOneVersion checks that all nodes end up with the newest version.
func (r *run) expectOneVersion() {
	testcluster.Eventually(r.t, "one version on all nodes", func() error {
		s, err := r.cluster.Nodes[0].Client.ApplyStatus(r.ctx)
		for _, n := range s.Nodes {
			if n.Behind {
				return fmt.Errorf("version %d: %+v", s.Version, s.Nodes)
			}
		}
		r.t.Logf("%d versions were applied", s.Version)
		return err
	})
}
