package agent

import (
	"crypto/ed25519"
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// applies asks the routes of applied versions.
func (x *contractRun) applies() {
	t := x.t
	key, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		t.Fatal(err)
	}
	const section = "apply: {signers: signers, cluster: test}\n"
	a := startNode(t, "node-a", section, "", map[string]string{"signers": string(ssh.MarshalAuthorizedKey(key.PublicKey()))},
		func(o *Options) { o.DataDir = t.TempDir() })
	signed := func(cluster, jobs string) string { return signedVersion(t, key, cluster, jobs) }
	transport := a.transport()
	expect := func(method, path, body string, status int) {
		if got := x.exchange(transport, method, path, nil, body); got.status != status {
			t.Errorf("%s %s: %d %s, want %d", method, path, got.status, got.body, status)
		}
	}
	expect("GET", "/apply/versions/1", "", 404)
	expect("POST", "/apply", "{}", 400)
	expect("POST", "/apply", signed("other", someJobs), 403)
	expect("POST", "/apply", signed("test", "logLevel: debug"), 422)
	expect("POST", "/apply", signed("test", "jobs: [{name: a, schedule: manual, command: cat, files: [jobs.yaml]}]"), 200)
	expect("GET", "/jobs/a", "", 200)
	expect("GET", "/jobs/a/file?path=jobs.yaml", "", 200)
	expect("POST", "/apply", signed("test", someJobs), 409)
	expect("GET", "/apply", "", 200)
	expect("GET", "/apply/versions/1", "", 200)
	expect("GET", "/config/jobs", "", 200)

	// This node belongs to no cluster yet, so it has no majority.
	a.write("jobs.yaml", section+"cluster: {nodeName: node-a, advertise: '"+freeAddresses(t, 1)[0]+"'}\n")
	expect("POST", "/reload", "", 200)
	expect("POST", "/apply", signed("test", someJobs), 503)
}

// signedVersion returns the body of a request that applies jobs as version 1.
func signedVersion(t *testing.T, key ssh.Signer, cluster, jobs string) string {
	t.Helper()
	archive, err := bundle.Pack(map[string][]byte{"jobs.yaml": []byte(jobs)})
	testutil.Must(t, err)
	b, err := bundle.Sign(bundle.Statement{Cluster: cluster, Version: 1, Content: bundle.Hash(archive), Note: "note"}, key, time.Now())
	testutil.Must(t, err)
	b.Content = archive
	body, err := json.Marshal(b)
	testutil.Must(t, err)
	return string(body)
}

// referringJobs are a host's own jobs that need the limit db or the job app of an applied version.
var referringJobs = map[string]string{
	"uses": "jobs: [{name: own, schedule: '@yearly', command: 'true', uses: [db]}]",
	"after": `jobs:
  - {name: own, after: [gate], command: 'true'}
  - {name: gate, after: [app], approval: true}`,
}

func TestHostJobsWaitForTheFirstVersion(t *testing.T) {
	t.Parallel()
	key, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	testutil.Must(t, err)
	for name, jobs := range referringJobs {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"signers": string(ssh.MarshalAuthorizedKey(key.PublicKey())), "own.yaml": jobs}
			a := startNode(t, "node-a", "apply: {signers: signers, cluster: test}\n", "", files, func(o *Options) { o.DataDir = t.TempDir() })
			if own := a.config.Load().Jobs[0]; own.Enabled || !strings.Contains(own.DisabledReason, "no applied version") {
				t.Fatalf("the job does not wait: %q", own.DisabledReason)
			}
			if _, diags := LoadBeforeApply(Options{ConfigFiles: []string{filepath.Join(a.dir, "own.yaml")}}); diags.HasErrors() {
				t.Errorf("the host cannot join a cluster: %v", diags)
			}
			apply := func(jobs string) api.ApplyResult {
				var version api.Bundle
				testutil.Must(t, json.Unmarshal([]byte(signedVersion(t, key, "test", jobs)), &version))
				result, err := a.client.Apply(t.Context(), version)
				testutil.Must(t, err)
				return result
			}
			if apply("jobs: []").Applied {
				t.Fatal("a version was accepted that lacks what the job needs")
			}
			apply("limits: {db: 1}\njobs: [{name: app, schedule: '@yearly', command: 'true'}]")
			testutil.Await(t, "the job is enabled", func() bool { return a.config.Load().Jobs[0].Enabled })
		})
	}
}

func TestHostSettingsLoadWithoutTheAppliedJobs(t *testing.T) {
	t.Parallel()
	t.Run("no own jobs", func(t *testing.T) { replaceTokenAndSigner(t, "jobs: []") })
	for name, jobs := range referringJobs {
		t.Run(name, func(t *testing.T) { replaceTokenAndSigner(t, jobs) })
	}
}

// replaceTokenAndSigner checks that both are revoked on a host with some jobs, while its applied jobs cannot be loaded.
func replaceTokenAndSigner(t *testing.T, ownJobs string) {
	key, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	testutil.Must(t, err)
	files := map[string]string{"signers": string(ssh.MarshalAuthorizedKey(key.PublicKey())), "own.yaml": ownJobs}
	a := startNode(t, "node-a", "apply: {signers: signers, cluster: test}\n", "  authToken: {value: old-token}\n", files,
		func(o *Options) { o.DataDir = t.TempDir() })
	version := signedVersion(t, key, "test", "limits: {db: 1}\njobs: [{name: app, schedule: manual, command: 'true'}]")
	applyWith := func(token string, want int) {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), "POST", "http://agent/apply", strings.NewReader(version))
		testutil.Must(t, err)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := a.transport().RoundTrip(request)
		testutil.Must(t, err)
		defer response.Body.Close()
		if response.StatusCode != want {
			t.Fatalf("apply with %s: status %d, want %d", token, response.StatusCode, want)
		}
	}
	applyWith("old-token", http.StatusOK)
	testutil.Await(t, "the version is in effect", func() bool { return a.config.Load().Version == 1 })
	before := a.config.Load()

	a.write("limits.yaml", "limits: {db: 2}")
	a.write("signers", "")
	a.write("web.yaml", "web: {listen: 'unix://"+a.socket+"', authToken: {value: new-token}}\n")
	if err := a.Reload(t.Context()); err == nil {
		t.Fatal("the reload has not reported the limit that the applied files define too")
	}
	if !a.loaded.Load().SettingsLoaded {
		t.Error("the status says that the old settings stay")
	}
	applyWith("old-token", http.StatusUnauthorized)
	applyWith("new-token", http.StatusForbidden)
	after := a.config.Load()
	assert.Equal(t, int64(1), after.Version, "version in effect")
	assert.Equal(t, before.JobSetID, after.JobSetID, "job-set ID")
	assert.True(t, slices.Equal(after.Jobs, before.Jobs), "the agent should keep the same job objects")

	a.write("limits.yaml", "jobs: []")
	testutil.Must(t, a.Reload(t.Context()))
}
