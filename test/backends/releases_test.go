package backends

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"testing"
	"time"

	consul "github.com/hashicorp/consul/api"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	etcd "go.etcd.io/etcd/client/v3"
	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/yacron2/yacron2/test/lib/saveddata"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

var toSave = flag.String("save", "", "run the release with this `version`, and replace its saved stores")

// savedReleases are the releases that changed what a store contains, and the newest one. Versions before 0.3 store
// claims instead of states.
var savedReleases = []string{"0.1.0", "0.2.0", "0.3.0", "0.10.0", "0.11.0", "0.12.0"}

// savedStore is what two nodes of a release have left in a store. Its archive also has their journal and their data
// directories.
type savedStore struct {
	Minute time.Time           // the only one in which windowJob fires
	Round  time.Time           `json:",omitzero"` // it waits for an approval
	Keys   map[string][]byte   `json:",omitempty"`
	Lease  *coordination.Lease `json:",omitempty"`
}

const (
	savedFile = "saved.json"
	windowJob = "window"
)

// Today's agent continues where the nodes of a release have stopped, however long ago that was.
func TestSavedStores(t *testing.T) {
	t.Parallel()
	for _, version := range savedReleases {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			onEach(t, false, func(t *testing.T, build builder) {
				archive := filepath.Join("testdata", version+"-"+path.Base(t.Name())+".tar.bz2")
				if version == *toSave {
					saveStore(t, build(t, steady, nil).durable(2), version, archive)
				}
				continueFrom(t, build(t, steady, nil).durable(2), version, archive)
			})
		})
	}
}

func storesStates(version string) bool { return version != "0.1.0" && version != "0.2.0" }

// useSavedJobs writes the jobs of a release. The path of their journal is relative, because agents store commands.
func (f *fixture) useSavedJobs(version string, minute time.Time) {
	record := testcluster.Journal(filepath.Base(string(f.Journal))).Write()
	window := testcluster.Job{Name: windowJob, Schedule: minute.Format("* 4 15 2 1 * 2006"), Command: record}
	if version != "0.1.0" {
		window.More = "onMissed: run-all"
	}
	for _, n := range f.Nodes {
		n.Prepare = func(cmd *exec.Cmd) { cmd.Dir = f.Dir }
		n.WriteJobs(window)
		if storesStates(version) {
			n.WriteFile("chain.yaml", fmt.Sprintf(`jobs: [{name: prepare, schedule: manual, command: %q},
  {name: ask, after: [prepare], approval: true}, {name: send, after: [ask], command: %[1]q}]`, record))
		}
	}
}

// continueFrom first starts the node that has stopped first. Only the store tells it which firings the other node has
// run since.
func continueFrom(t *testing.T, f *fixture, version, archive string) {
	dir, a, b := saveddata.Unpack(t, archive), f.Nodes[0], f.Nodes[1]
	var saved savedStore
	text, err := os.ReadFile(filepath.Join(dir, savedFile))
	require.NoError(t, errors.Join(err, json.Unmarshal(text, &saved)))
	before, err := testcluster.Journal(filepath.Join(dir, "journal")).Read()
	require.NoError(t, err)
	f.fillStore(t, saved)
	f.useSavedJobs(version, saved.Minute)
	for _, n := range f.Nodes {
		require.NoError(t, os.Rename(filepath.Join(dir, n.NodeName), n.DataDir))
		n.WriteFile("new.yaml", testcluster.Jobs(ticks(f.Journal)...))
	}
	handled := before.Of(windowJob)
	next, last := handled[len(handled)-1].Firing.Add(time.Second), saved.Minute.Add(59*time.Second)

	b.Start()
	f.awaitRuns(t, leaderJob, b)
	switch {
	case storesStates(version):
		testcluster.Eventually(t, "the rest of the minute", func() error { return f.Entries().Of(windowJob).Each(next, last, 1, nil) })
		b.MustCommand("chain", "approve", "ask", "-at", saved.Round.Format(time.RFC3339))
		testcluster.Eventually(t, "the step after the approval", func() error { return f.Entries().Of("send").Each(saved.Round, saved.Round, 1, nil) })
	case version == "0.2.0": // A backlog may wait for a run whose end only the other node knows.
		testcluster.Eventually(t, "a decision about the rest of the minute", func() error {
			job, err := b.Client.AllNodes().Job(t.Context(), windowJob)
			isDecided := job.Owed != nil || job.Missed != nil || len(f.Entries().Of(windowJob)) > 0
			return errors.Join(err, testcluster.Expect("it has been made", isDecided, true))
		})
	}

	a.Start()
	f.AwaitLeader()
	if version != "0.1.0" { // It did not store up to which time it had handled the firings.
		f.awaitAccounted(t, windowJob, next, last)
	}
	b.Stop()
	f.awaitRuns(t, leaderJob, a)
	all := slices.Concat(before, f.Entries())
	assert.Empty(t, slices.Concat(all.Of(windowJob), all.Of("prepare"), all.Of("send")).Duplicates(), "firings that ran twice")
	f.check(t)
}

// saveStore runs a release for some seconds of one minute, and then waits for the end of that minute.
func saveStore(t *testing.T, f *fixture, version, archive string) {
	a, b, binary := f.Nodes[0], f.Nodes[1], testcluster.ReleaseBinary(t, version)
	saved := savedStore{Minute: time.Now().UTC().Add(40 * time.Second).Truncate(time.Minute)}
	testcluster.SleepUntil(saved.Minute)
	f.useSavedJobs(version, saved.Minute)
	for _, n := range f.Nodes {
		n.UseBinary(binary)
		n.Start()
		f.awaitRuns(t, windowJob, f.AwaitLeader(a))
	}
	b.Stop()
	f.awaitRuns(t, windowJob, a)
	if storesStates(version) {
		started, err := a.Client.StartChain(t.Context(), "prepare")
		require.NoError(t, err)
		saved.Round = started.Firing.Time
		testcluster.Eventually(t, "the round waits", func() error {
			job, err := a.Job("ask")
			return errors.Join(err, testcluster.Expect("awaiting", len(job.Awaiting), 1))
		})
	}
	f.awaitRuns(t, windowJob, a)
	a.Stop()
	f.readStore(t, &saved)

	dir := t.TempDir()
	text, err := json.Marshal(saved)
	require.NoError(t, errors.Join(err, os.WriteFile(filepath.Join(dir, savedFile), text, 0o600)))
	require.NoError(t, os.Rename(string(f.Journal), filepath.Join(dir, "journal")))
	for _, n := range f.Nodes {
		require.NoError(t, os.Rename(n.DataDir, filepath.Join(dir, n.NodeName)))
	}
	saveddata.Pack(t, dir, archive)
	testcluster.SleepUntil(saved.Minute.Add(time.Minute))
}

// readStore copies all that a store keeps for good. In etcd, this excludes the pages of the history, which expire.
func (f *fixture) readStore(t *testing.T, into *savedStore) {
	into.Keys = make(map[string][]byte)
	switch {
	case f.etcd != nil:
		f.etcd.Do(func(ctx context.Context, client *etcd.Client) error {
			all, err := client.Get(ctx, "", etcd.WithPrefix())
			if err != nil {
				return err
			}
			for _, kv := range all.Kvs {
				if kv.Lease == 0 {
					into.Keys[string(kv.Key)] = kv.Value
				}
			}
			return nil
		})
	case f.consul != nil:
		pairs, _, err := f.consul.Admin.KV().List("", nil)
		require.NoError(t, err)
		for _, pair := range pairs {
			into.Keys[pair.Key] = pair.Value
		}
	default:
		require.NoError(t, json.Unmarshal(f.kube.Server.Admin(t, http.MethodGet, f.kube.LeasePath(leaseName), nil), &into.Lease))
		into.Lease.ObjectMeta = meta.ObjectMeta{Name: leaseName, Labels: into.Lease.Labels, Annotations: into.Lease.Annotations}
	}
}

// fillStore is the inverse of readStore.
func (f *fixture) fillStore(t *testing.T, from savedStore) {
	for key, value := range from.Keys {
		if f.etcd != nil {
			f.etcd.Do(func(ctx context.Context, client *etcd.Client) error {
				_, err := client.Put(ctx, key, string(value))
				return err
			})
		} else {
			_, err := f.consul.Admin.KV().Put(&consul.KVPair{Key: key, Value: value}, nil)
			require.NoError(t, err)
		}
	}
	if from.Lease != nil {
		f.kube.Server.Admin(t, http.MethodPost, f.kube.LeasePath(""), from.Lease)
	}
}
