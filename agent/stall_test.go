package agent

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestJobsRunWhileNobodyReadsTheOutput(t *testing.T) {
	testutil.Long(t, "waits until the pipe counts as blocked")
	t.Parallel()
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	defer w.Close()
	defer r.Close()
	const jobs = `jobs: [{name: j, schedule: "* * * * * * *", command: seq 50000, captureStdout: true, concurrencyPolicy: Forbid}]`
	a := startNode(t, "node-a", jobs, "", nil, func(o *Options) { o.Stdout, o.Stderr = w, w })
	testutil.Await(t, "two runs", func() bool {
		return len(slices.DeleteFunc(a.history.Runs("j"), func(r history.Run) bool { return r.Outcome != history.Success })) >= 2
	})
	if node, err := a.client.Node(t.Context()); err != nil || !node.LogBlocked {
		t.Errorf("node: %+v, %v", node, err)
	}
	testutil.Must(t, a.Reload(t.Context()))
	testutil.Must(t, a.Stop(t.Context()))
}

func TestLeaderResignsWhileAReloadHangs(t *testing.T) {
	t.Parallel()
	a := startCluster(t, 1, someJobs, "")[0]
	a.change.Lock()
	defer a.change.Unlock()
	go a.Stop(context.Background()) // the cleanup waits for it
	testutil.Await(t, "it resigns", func() bool { return a.coordination.View().Stopping() })
}

func TestStopGivesUpWhileAReloadHangs(t *testing.T) {
	testutil.Long(t, "waits for stopLimit")
	t.Parallel()
	a := startNode(t, "node-a", `jobs: [{name: j, schedule: "@reboot", command: exec sleep 600}]`, "", nil)
	testutil.Await(t, "the job", func() bool { return len(a.history.Started()) > 0 })
	a.change.Lock()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := a.Stop(ctx); !errors.Is(err, ErrStopHangs) || a.dispatcher.IsRunning("j") {
		t.Errorf("%v; the job runs: %t", err, a.dispatcher.IsRunning("j"))
	}
	a.stopErr = nil // for the cleanup
	a.change.Unlock()
	testutil.Await(t, "the last step", func() bool { return errors.Is(a.history.DropStarted(""), history.ErrClosed) })
}

// Even the removal of a missing file blocks on a disk that hangs.
func TestOnlyTheFirstLoadRemovesTheStates(t *testing.T) {
	var v voting
	dir := t.TempDir()
	for _, wantRemoved := range []bool{true, false} {
		path := filepath.Join(dir, "states.db")
		testutil.Must(t, os.WriteFile(path, nil, 0o600))
		testutil.Must(t, v.commit(new(config.Config), dir))
		if _, err := os.Stat(path); os.IsNotExist(err) != wantRemoved {
			t.Errorf("want removed: %t, got %v", wantRemoved, err)
		}
	}
}
