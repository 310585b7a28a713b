package agentsim

import (
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func (w *world) signer() ssh.Signer {
	key, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	testutil.Must(w.t, err)
	return key
}

// enableApply writes the files of a node that gets its jobs by apply.
func (n *node) enableApply() {
	testutil.Must(n.t, os.WriteFile(n.file("signers"), ssh.MarshalAuthorizedKey(n.signer().PublicKey()), 0o600))
	n.write("apply.yaml", object{"apply": object{"signers": "signers", "cluster": "simulation"}})
}

// apply sends the newest edition to some node in the background, unless it is in effect. That is no fault, so the
// checks make no exception for it.
func (w *world) apply() {
	n := pick(w, w.nodes...)
	if !n.up() {
		return
	}
	jobs, err := json.MarshalIndent(w.editions[len(w.editions)-1].file(), "", " ")
	archive, packErr := bundle.Pack(map[string][]byte{"jobs.yaml": jobs})
	testutil.Must(w.t, errors.Join(err, packErr))
	m, key, note := n.running, w.signer(), fmt.Sprint("edition ", len(w.editions)-1)
	w.background.Go(func() {
		var s api.ApplyStatus
		if m.call(http.MethodGet, "/apply", nil, &s) != nil {
			return
		}
		ended := func() { w.locked(func() { w.applied = cmp.Or(w.applied, time.Now()) }) }
		if s.Version > 0 && !slices.ContainsFunc(s.Nodes, func(n api.ApplyNode) bool { return n.Version == 0 && !n.Unreachable }) {
			ended() // its answer may have been lost
		}
		if len(s.Versions) > 0 && s.Versions[0].Version == s.Version && s.Versions[0].Note == note {
			return
		}
		b, err := bundle.Sign(bundle.Statement{Cluster: s.Cluster, Version: s.Version + 1, Previous: s.Hash, Content: bundle.Hash(archive), Note: note}, key, time.Now())
		var result api.ApplyResult
		if b.Content = archive; err == nil {
			err = m.call(http.MethodPost, "/apply", b, &result)
		}
		if result.Applied {
			ended()
		}
		w.logf("%s was asked to apply %s as version %d: %t %v", m.name, note, s.Version+1, result.Applied, err)
	})
}

// checkVersion checks that all nodes have the same version.
func (n *node) checkVersion() {
	for _, other := range get[api.ApplyStatus](n, "/apply").Nodes {
		if other.Behind || other.Unreachable || other.Error != "" {
			n.broken("version", n.name, other)
		}
	}
}
