package agent

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/yacron2/yacron2/agent/bundle"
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
	signed := func(cluster, jobs string) string {
		archive, err := bundle.Pack(map[string][]byte{"jobs.yaml": []byte(jobs)})
		b, signErr := bundle.Sign(bundle.Statement{Cluster: cluster, Version: 1, Content: bundle.Hash(archive), Note: "note"}, key, time.Now())
		b.Content = archive
		body, jsonErr := json.Marshal(b)
		if err := errors.Join(err, signErr, jsonErr); err != nil {
			t.Fatal(err)
		}
		return string(body)
	}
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
	expect("POST", "/apply", signed("test", someJobs), 200)
	expect("POST", "/apply", signed("test", someJobs), 409)
	expect("GET", "/apply", "", 200)
	expect("GET", "/apply/versions/1", "", 200)
	expect("GET", "/config/jobs", "", 200)

	// This node belongs to no cluster yet, so it has no majority.
	a.write("jobs.yaml", section+"cluster: {nodeName: node-a, advertise: '"+freeAddresses(t, 1)[0]+"'}\n")
	expect("POST", "/reload", "", 200)
	expect("POST", "/apply", signed("test", someJobs), 503)
}
