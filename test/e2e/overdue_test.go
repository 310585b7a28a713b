package e2e

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// The node that reports an overdue job is killed before the receiver answers. Another node repeats the
// report with the same ID, and later reports the recovery.
func TestOverdueJobWhoseReporterIsKilled(t *testing.T) {
	testutil.Long(t, "agents report nothing in their first 10 s")
	t.Parallel()
	receiver := webhooktest.New(t, func(_ http.ResponseWriter, n int) {
		if n == 1 {
			<-t.Context().Done() // the first sender never gets a response
		}
	})
	c := testcluster.New(t, testcluster.Options{Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "stuck", Schedule: manualOnly, Command: "exec sleep 300", More: `sla: {maxRuntimeSeconds: 1}
onLate: {report: {webhook: {url: {value: "` + receiver.URL + `"}, timeout: 60, body: "{{ report_id }} {{ node }} {{ recovered }}"}}}
`}}
	}})
	c.Start()
	c.AwaitAgreement("yacron-a")
	runner := c.Node("yacron-c")
	if err := runner.Client.Start(t.Context(), "stuck"); err != nil {
		t.Fatal(err)
	}
	message := func(n int) (id, node, recovered string) {
		t.Helper()
		words := strings.Fields(receiver.Await(t, n)[n-1])
		return words[0], words[1], words[2]
	}
	id, node, recovered := message(1)
	if node != "yacron-a" || recovered != "False" {
		t.Errorf("the first message is from %s, recovered: %s", node, recovered)
	}
	killed := time.Now()
	c.Node("yacron-a").Kill()
	again, node, recovered := message(2)
	t.Logf("reported again after %v", time.Since(killed))
	assert.Equal(t, id, again, "ID of the repeated message")
	assert.Equal(t, "yacron-b", node, "sender of the repeated message")
	assert.Equal(t, "False", recovered, "whether the repeated message is a recovery")
	if err := runner.Client.Cancel(t.Context(), "stuck"); err != nil {
		t.Fatal(err)
	}
	end, node, recovered := message(3)
	assert.NotEqual(t, id, end, "ID of the last message")
	assert.Equal(t, "yacron-b", node, "sender of the last message")
	assert.Equal(t, "True", recovered, "whether the last message is a recovery")
}
