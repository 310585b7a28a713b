package agentsim

import (
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// found is "cluster init".
func (n *node) found() {
	id, err := roster.Found(n.name, n.address.String())
	testutil.Must(n.t, err)
	testutil.Must(n.t, os.MkdirAll(n.dataDir(), 0o700))
	testutil.Must(n.t, id.Save(n.dataDir()))
}

// admit lets the nodes join that are no members. Until all have a vote and a part of the store, that counts as a fault.
func (w *world) admit() {
	for _, n := range w.nodes {
		id, _ := roster.Load(n.dataDir())
		if !id.IsMember() || min(len(id.Roster.Members), len(id.Roster.Store.Nodes)) < w.size ||
			slices.ContainsFunc(id.Roster.Members, func(m roster.Member) bool { return !m.Vote || m.Leaving }) {
			w.changing = time.Now()
			w.faults = append(w.faults, fault{nodes: w.nodes, from: time.Now().Add(-time.Second), to: time.Now().Add(time.Second), kind: "resize"})
		}
		if via := pick(w, w.others(n)...); !id.IsMember() && n.up() && via.up() && !n.running.joining.Swap(true) {
			m, member, dir := n.running, via.running, n.dataDir()
			w.background.Go(func() {
				defer m.joining.Store(false)
				w.logf("%s joins through %s: %v", m.name, member.name, m.join(member, dir, id))
			})
		}
	}
}

// join is "cluster invite" on a member, and "cluster join".
func (m *machine) join(member *machine, dir string, earlier *roster.Identity) error {
	var invitation api.Invitation
	request := api.InviteRequest{Name: m.name, Worker: m.worker, Confined: m.confined, Tags: m.tags, RemoveAfter: m.removeAfter.Seconds()}
	if member.call(http.MethodPost, "/cluster/invite", request, &invitation) != nil {
		request.Replace = true
		if err := member.call(http.MethodPost, "/cluster/invite", request, &invitation); err != nil {
			return err
		}
	}
	token, err := roster.ParseToken(invitation.Token)
	if err != nil {
		return err
	}
	applicant := roster.Applicant{Token: token, Earlier: earlier, Now: time.Now, Dial: m.Dial,
		Save: func(id *roster.Identity) error { return id.Save(dir) }}
	if !m.confined {
		applicant.Address = m.address.String()
		applicant.Port, _ = m.Bind(applicant.Address)
	}
	_, err = applicant.Join(m.alive)
	return err
}

// claimChange reports whether the members have been the same for a while, and notes that they change now.
func (w *world) claimChange() bool {
	if time.Since(w.changing) < 5*time.Second {
		return false
	}
	w.changing = time.Now()
	return true
}

// expel removes a member, which goes on running.
func (w *world) expel() {
	if n := pick(w, w.nodes...); w.claimChange() {
		w.during(fault{nodes: []*node{n}, from: time.Now(), kind: "leave"}, 10*time.Second, func() {})
		w.post("/cluster/remove", api.RemoveRequest{Name: n.name})
	}
}
