//go:build unix

package agentsim

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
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
