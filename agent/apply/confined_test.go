package apply

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
)

func withConfinedWorker() Cluster {
	return Cluster{Peers: []Peer{{Name: "web", Worker: true, Confined: true, Reachable: true}}}
}

func TestConfinedWorkerCannotHoldUpAVersion(t *testing.T) {
	inVersion := api.Problem{File: (&bundle.Signed{Statement: bundle.Statement{Version: 1}}).DirName() + "/a.yaml"}
	for name, c := range map[string]struct {
		reply         Reply
		err           error
		silent, warns bool
	}{
		"rejects": {reply: Reply{Error: "invalid", Errors: []api.Problem{inVersion}}, warns: true},
		"pending": {reply: Reply{Pending: true}},
		"behind":  {reply: Reply{JobSetID: "other", Agreed: head{Cluster: "prod", Version: 99}}},
		"fails":   {err: errors.New("broken")},
		"silent":  {err: context.Canceled, silent: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newTestNode(t, t.TempDir(), newKey())
				n.cfg.Settings.SetAlone(true)
				n.cfg.Cluster = withConfinedWorker
				n.cfg.Ask = func(ctx context.Context, _ string, _ Request) (Reply, error) {
					if c.silent {
						<-ctx.Done()
					}
					return c.reply, c.err
				}
				n.Start()

				began := time.Now()
				result, err := n.Apply(t.Context(), n.next(n.key, began, nil))
				if took := time.Since(began); !result.Applied || took > 2*confinedWait+confinedSwitchLimit {
					t.Fatalf("after %s: %+v, %v", took, result, err)
				}
				if worker := result.Nodes[1]; !worker.Behind || (len(worker.Warnings) > 0) != c.warns {
					t.Errorf("got %+v", worker)
				}
			})
		})
	}
}

func TestNoVersionIsFetchedFromAConfinedWorker(t *testing.T) {
	n := newTestNode(t, t.TempDir(), newKey())
	n.cfg.Cluster = withConfinedWorker
	if err := n.follow(t.Context(), n.next(n.key, time.Now(), nil)); !errors.Is(err, errNotFetched) {
		t.Errorf("got %v", err)
	}
}
