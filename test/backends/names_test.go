package backends

import (
	"fmt"
	"testing"

	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Keys and node names with characters that are special in a URL work: a node leads, and the other
// one receives its runs.
func TestUnusualKeys(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it starts agents for each key")
	for name, start := range map[string]func(testing.TB) (store realstore.Store, setting string){
		"consul": func(tb testing.TB) (realstore.Store, string) {
			return realstore.StartConsul(tb, realstore.ConsulOptions{}).Store(), "key"
		},
		"etcd": func(tb testing.TB) (realstore.Store, string) {
			return realstore.StartEtcd(tb, realstore.EtcdOptions{}).Store(), "electionName"
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store, setting := start(t)
			for key, node := range map[string]string{"service/yacron2/": "a//b", "a//b/./c/../d": "..", "e f?g#h%2F%ü+": "a b?#%/"} {
				t.Run(key, func(t *testing.T) {
					f := on(t, store, fmt.Sprintf("%s: %q", setting, key), ticks)
					first, second := f.Nodes[0], f.Nodes[1]
					first.NodeName = node
					first.WriteConfig()
					first.Start()
					f.AwaitLeader(first)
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
