package e2e

import (
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

func TestDrain(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Jobs: testcluster.DrainJobs, Durable: true})
	c.Start()
	c.AwaitAgreement("yacron-a")
	testcluster.CheckDrain(t, c, c.Nodes[0])
}
