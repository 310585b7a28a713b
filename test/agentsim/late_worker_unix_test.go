//go:build unix

package agentsim

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const inventoryJobs = "jobs: [{name: inventory, schedule: '* * * * *', command: '0', clusterPolicy: EveryNode}]"

// playAppliedPool runs a script on a pool that gets its jobs by apply, and has no version yet.
func playAppliedPool(t *testing.T, workers int, script func(*pool)) {
	playPoolWith(t, workers, func(n *node) {
		n.remove("jobs.yaml")
		n.enableApply()
	}, script)
}

// applyJobs applies the next version.
func (n *node) applyJobs(jobs string) {
	archive, err := bundle.Pack(map[string][]byte{"jobs.yaml": []byte(jobs)})
	require.NoError(n.t, err)
	status := get[api.ApplyStatus](n, "/apply")
	statement := bundle.Statement{Cluster: status.Cluster, Version: status.Version + 1, Previous: status.Hash, Content: bundle.Hash(archive)}
	signed, err := bundle.Sign(statement, n.signer(), time.Now())
	require.NoError(n.t, err)
	signed.Content = archive
	require.NoError(n.t, n.running.call(http.MethodPost, "/apply", signed, nil))
}

// jobNames returns the names of the jobs that a node has loaded.
func (n *node) jobNames() []string {
	return lists.Map(get[[]api.Job](n, "/jobs"), func(j api.Job) string { return j.Name })
}

// The reads of a worker fail for good if the newest write of the version has reached only one voter. A wrong clock has
// the same effect, and is easier to arrange.
func TestWorkerThatCannotReadTheStoreGetsTheAppliedJobs(t *testing.T) {
	testutil.Costly(t)
	for name, missApply := range map[string]func(p *pool, n *node){
		"it starts later": func(p *pool, n *node) {
			n.shutDown()
			p.voters[0].applyJobs(inventoryJobs)
			defer n.disconnect()()
			n.start()
		},
		"it was cut off": func(p *pool, n *node) {
			defer n.disconnect()()
			sleep(20 * time.Second)
			p.voters[0].applyJobs(inventoryJobs)
		},
	} {
		t.Run(name, func(t *testing.T) {
			playAppliedPool(t, 1, func(p *pool) {
				worker := p.workers[0]
				worker.setClock(5 * time.Second)
				missApply(p, worker)
				sleep(time.Minute)
				assert.Equal(p.t, []string{"inventory"}, worker.jobNames(), "jobs of the worker")

				sleep(time.Minute)
				isOnWorker := func(run *process) bool { return run.on.node == worker }
				assert.True(p.t, slices.ContainsFunc(p.processesOf("inventory"), isOnWorker), "the worker should have run the job")
			})
		})
	}
}

func TestStartOfAWorkerDoesNotWakeTheOthers(t *testing.T) {
	testutil.Costly(t)
	playAppliedPool(t, 2, func(p *pool) {
		p.voters[0].applyJobs(inventoryJobs)
		restarted, bystander := p.workers[0], p.workers[1]
		sleep(time.Minute)
		const window = 9 * time.Minute // two cycles of a bystander's polls
		receivedDuring := func(restarts int) int64 {
			began, before := time.Now(), bystander.bytesRead.Load()
			for i := range time.Duration(restarts) {
				restarted.shutDown()
				restarted.start()
				sleep(time.Until(began.Add((i + 1) * window / time.Duration(restarts))))
			}
			return bystander.bytesRead.Load() - before
		}
		assert.Less(p.t, receivedDuring(24), receivedDuring(2)*5/4, "bytes that a different worker receives")
	})
}
