//go:build unix

package agentsim

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
)

// playRemoteStart runs a script with a function that starts a job on a confined worker through a voter. The worker has no
// Leader job, so its connections have the longer timeouts and outlast a short outage.
func playRemoteStart(t *testing.T, script func(p *pool, start func() error)) {
	job := object{"name": "pay", "schedule": "manual", "command": "0", "clusterPolicy": "EveryNode", "nodes": []string{poolTag}}
	playPool(t, 1, []object{job}, func(p *pool) {
		sleep(90 * time.Second)
		script(p, func() error {
			return p.voters[0].running.call(http.MethodPost, "/jobs/pay/start?node="+p.workers[0].name, nil, nil)
		})
	})
}

func TestStartThatFailsOnAStalledNodeDoesNotRunLater(t *testing.T) {
	playRemoteStart(t, func(p *pool, start func() error) {
		heal := p.unplug(p.workers[0])
		assert.ErrorContains(p.t, start(), "node d does not answer, so the request was not sent")
		heal()
		sleep(10 * time.Second)
		assert.Empty(p.t, p.processesOf("pay"), "runs after the failed start")

		assert.NoError(p.t, start(), "the second start")
		sleep(time.Second)
		assert.Len(p.t, p.processesOf("pay"), 1, "runs after the second start")
	})
}

func TestUnansweredStartSaysThatItMayRun(t *testing.T) {
	playRemoteStart(t, func(p *pool, start func() error) {
		// The check takes two seconds. The connection then fails while the start is on its way.
		defer p.net.slow(&delay{to: p.workers[0], by: 2 * time.Second})()
		result := make(chan error)
		go func() { result <- start() }()
		sleep(3 * time.Second)
		defer p.unplug(p.workers[0])()
		assert.ErrorContains(p.t, <-result, "may still carry out the request")
	})
}

func TestRefusedRoundHasTheCodeOfARefusedStart(t *testing.T) {
	join := object{"name": "join", "after": []string{"left", "right"}, "command": "0", "nodes": []string{poolTag}}
	jobs := []object{poolJob("left", notDue), poolJob("right", notDue), join}
	equip := func(n *node) {
		n.write("jobs.yaml", object{"jobs": jobs})
		if n.worker {
			n.write("web.yaml", object{"web": object{"listen": []string{}, "remoteStart": false,
				"tokens": []object{{"name": "admin", "scope": "admin", "value": token}}}})
		}
	}
	playPoolWith(t, 1, equip, func(p *pool) {
		var start api.Start
		require.NoError(p.t, p.voters[0].running.call(http.MethodPost, "/jobs/left/chain/start", nil, &start))
		assert.Contains(p.t, start.Reason, "start the chain on that node", "reason for refusing the round")
		assert.Equal(p.t, api.StartRefused, start.Code, "code of the refusal")
	})
}
