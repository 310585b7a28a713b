package agent

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// An external monitor gets a heartbeat while the cluster works. When the majority is lost, the
// heartbeat stops and the remaining node reports it.
func TestLostMajorityIsToldOf(t *testing.T) {
	testutil.Long(t, "a missing majority is ignored for 30 s after the start")
	t.Parallel()
	beats, trouble := webhooktest.New(t, nil), webhooktest.New(t, nil)
	agents := startCluster(t, 3, "heartbeat: {url: {value: \""+beats.URL+"\"}}\njobs: []\n",
		"  onTrouble: {report: {webhook: {url: {value: \""+trouble.URL+"\"}, body: \"{{ node }} {{ trouble }} {{ recovered }} {{ fail_reason }}\"}}}\n")
	awaitLeader(t, agents)
	testutil.Await(t, "the heart beats", func() bool { return len(beats.Bodies()) > 0 })
	if all := trouble.Bodies(); len(all) != 0 {
		t.Errorf("told of %q although all is well", all)
	}
	for _, a := range agents[:2] {
		if err := a.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	testutil.Await(t, "the last node tells", func() bool { return len(trouble.Bodies()) > 0 })
	if all := trouble.Bodies(); len(all) != 1 || !strings.HasPrefix(all[0], "node-c no-quorum False there is no majority: 1 of 3 nodes agree with node node-c, 2 are needed") {
		t.Errorf("told of %q", all)
	}
	if all := beats.Bodies(); len(all) > 2 { // node-b may have led for a moment
		t.Errorf("%d beats", len(all))
	}
}
