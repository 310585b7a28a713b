package backends

import (
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"testing"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A node of 0.1 or 0.2 that gets the Lease back during an upgrade keeps the states in it, unless its claims need their
// room. Either way it runs the jobs, and no firing runs twice.
func TestUpgradeWithAFullLease(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it builds the released versions")
	const states, notes = "yacron2/running.states", "example.org/notes"
	for version, binary := range map[string]func(testing.TB) string{"0.1.0": testcluster.ReleasedBinary, "0.2.0": testcluster.BinaryOf020} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			f := onSharedKubernetes(t, steady, ticks).durable(2)
			old, upgraded := f.Nodes[0], f.Nodes[1]
			old.UseBinary(binary(t))
			path := f.kube.LeasePath(leaseName)
			// run lets a node lead for a while, and returns the Lease after it.
			run := func(n *testcluster.Node) (l coordination.Lease) {
				t.Helper()
				n.Start()
				f.awaitRuns(t, leaderJob, n)
				n.Stop()
				testutil.Must(t, json.Unmarshal(f.kube.Server.Admin(t, http.MethodGet, path, nil), &l))
				return l
			}
			written := run(upgraded).Annotations[states]
			if kept := run(old).Annotations[states]; written == "" || kept != written {
				t.Errorf("the states %q became %q", written, kept)
			}

			l := run(upgraded)
			maps.DeleteFunc(l.Annotations, func(key, _ string) bool { return key != states && key != "yacron2/claims" })
			// The states stand for those of many jobs: without them, there is room for the claims.
			l.Annotations[states] += strings.Repeat(" ", 100<<10)
			free := 256<<10 - len(notes)
			for key, text := range l.Annotations {
				free -= len(key) + len(text)
			}
			l.Annotations[notes] = strings.Repeat("x", free)
			f.kube.Server.Admin(t, http.MethodPut, path, l)
			if left := run(old).Annotations[states]; left != "" {
				t.Errorf("%d bytes of states are left", len(left))
			}
			run(upgraded)
			f.check(t)
		})
	}
}
