package storetest

import (
	"fmt"
	"testing"

	"github.com/yacron2/yacron2/test/realstore"
	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
)

// Keys and node names with characters that are special in a URL work: a node leads, and the other
// one receives its runs.
func TestUnusualKeys(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it starts agents for each key")
	for store, start := range map[string]func(testing.TB) string{
		"consul": func(tb testing.TB) string {
			tb.Helper()
			return "backend: consul\nconsul: {address: '" + realstore.StartConsul(tb, realstore.ConsulOptions{}).URL + "', key: %q}"
		},
		"etcd": func(tb testing.TB) string {
			tb.Helper()
			return "backend: etcd\netcd: {endpoints: ['" + realstore.StartEtcd(tb, realstore.EtcdOptions{}).Endpoints()[0] + "'], electionName: %q}"
		},
	} {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			settings := start(t)
			for key, node := range map[string]string{"service/yacron2/": "a//b", "a//b/./c/../d": "..", "e f?g#h%2F%ü+": "a b?#%/"} {
				t.Run(key, func(t *testing.T) {
					f := &fixture{Cluster: testcluster.New(t, testcluster.Options{Jobs: ticks, Store: func(string) string { return fmt.Sprintf(settings, key) }})}
					first, second := f.Nodes[0], f.Nodes[1]
					first.NodeName = node
					first.WriteConfig()
					first.Start()
					f.awaitLeader(t, first)
					second.Start()
					testcluster.Eventually(t, "a run of the leader on the other node", func() error {
						runs, err := second.Client.AllNodes().Runs(t.Context(), leaderJob)
						if err == nil && (len(runs.Runs) == 0 || string(runs.Runs[0].Node) != node) {
							err = fmt.Errorf("it has %+v", runs.Runs)
						}
						return err
					})
				})
			}
		})
	}
}
