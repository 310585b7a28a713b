package apply

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// connect makes b the only peer of a.
func connect(a, b *testNode, worker bool) {
	b.config.Load().Role.Worker = worker
	a.cfg.Cluster = func() Cluster {
		return Cluster{Peers: []Peer{{Name: "b", Reachable: true, Vote: !worker, Worker: worker}}}
	}
	a.cfg.Ask = func(_ context.Context, _ string, q Request) (Reply, error) { return b.Answer(q) }
	b.cfg.Ask = func(_ context.Context, _ string, q Request) (Reply, error) { return a.Answer(q) }
}

func TestWorkerRejectsOnlyWhatTheVersionCauses(t *testing.T) {
	const private = "command of a Local job"
	inHost := config.Diagnostic{Severity: config.Error, File: "/etc/own.yaml", Source: private}
	inVersion := config.Diagnostic{Severity: config.Error, File: "version-1/a.yaml"}
	finds := func(d config.Diagnostic, alsoBefore bool) func(*testNode) {
		return func(n *testNode) {
			n.cfg.Try = func(files *config.Bundle) (*config.Config, config.Diagnostics) {
				if files == nil && !alsoBefore {
					return &config.Config{}, nil
				}
				return nil, config.Diagnostics{d}
			}
		}
	}
	for name, test := range map[string]struct {
		spoil           func(*testNode)
		voter, rejected bool
	}{
		"error in its own file":    {spoil: finds(inHost, true)},
		"error that it had before": {spoil: finds(inVersion, true)},
		"other cluster":            {spoil: func(n *testNode) { n.config.Load().Apply.Cluster = "old" }},
		"unknown signer":           {spoil: func(n *testNode) { n.config.Load().Apply.Keys = nil }},
		"error in the version":     {spoil: finds(inVersion, false), rejected: true},
		"error on a voter":         {spoil: finds(inHost, true), voter: true, rejected: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newTestNode(t, t.TempDir(), newKey())
				b := newTestNode(t, t.TempDir(), a.key)
				connect(a, b, !test.voter)
				test.spoil(b)
				a.Start()

				result, err := a.Apply(t.Context(), a.next(a.key, time.Now(), nil))
				testutil.Must(t, err)
				if result.Applied == test.rejected {
					t.Errorf("rejected must be %v: %+v", test.rejected, result)
				}
				if result.Applied && len(result.Nodes[1].Warnings) == 0 {
					t.Error("no warning names the worker's trouble")
				}
				if strings.Contains(fmt.Sprint(result), private) {
					t.Error("a line of the host's own file has left it")
				}
			})
		})
	}
}

func TestVersionOfAWorkerIsNotThatOfTheCluster(t *testing.T) {
	a := newTestNode(t, t.TempDir(), newKey())
	b := newTestNode(t, t.TempDir(), a.key)
	b.config.Load().Apply.Cluster = "old"
	testutil.Must(t, b.follow(t.Context(), b.next(b.key, time.Now(), func(s *bundle.Statement) { s.Cluster = "old" })))
	connect(a, b, true)
	if status := must(a.Status(t.Context())); status.Version != 0 {
		t.Errorf("the next version would have to follow %d", status.Version)
	}
}
