package roster

import (
	"crypto/x509"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReusableTokenExpires(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		text, made, _, err := f.a.Invite(t.Context(), "w*", Terms{TTL: 10 * time.Second, Confined: true, Reusable: true})
		require.NoError(t, err)
		token, err := ParseToken(text)
		require.NoError(t, err)
		f.invite("other", Terms{}) // Unknown keys still pass the handshake.
		f.join("w1", token)

		pass(time.Until(made.Expires))
		_, err = f.tryJoin("w2", token)
		assert.ErrorIs(t, err, errToken, "join at the moment of expiry")
		assert.Equal(t, "ABCw1", votes(f.roster()), "members after the expiry")
	})
}

func TestLifetimeOfAnInvitationIsLimited(t *testing.T) {
	for _, ttl := range []time.Duration{time.Second, MaxTTL} {
		assert.NoError(t, Terms{TTL: ttl}.check("b"), "lifetime of %v", ttl)
	}
	for _, ttl := range []time.Duration{0, MaxTTL + time.Second} {
		assert.ErrorContains(t, Terms{TTL: ttl}.check("b"), "from 1 second to 30 days", "lifetime of %v", ttl)
	}
}

// invitedRoster returns the voters a, b and c with an invitation for d, whose secret is "secret".
func invitedRoster() *Roster {
	r := rosterOf("abc", "")
	r.Invitations = []Invitation{{Name: "d", Hash: hash("secret"), Expires: noon.Add(time.Hour)}}
	return r
}

func TestInvitationAdmitsOnlyANewKey(t *testing.T) {
	r := invitedRoster()
	removed := r.byName("c").Key
	r.drop(func(m Member) bool { return m.Key == removed })
	admit := func(key Key) error {
		return r.clone().admit(Member{Name: "d", Key: key, Address: "d:1"}, "secret", noon)
	}

	assert.ErrorIs(t, admit(removed), errToken, "key of a removed member")
	assert.ErrorIs(t, admit(r.byName("b").Key), errToken, "key of a member with a different name")
	assert.NoError(t, admit(newIdentity("d").key()), "new key")
}

// The survivors may have missed that an invitation was used or revoked.
func TestRecoveryRevokesAllInvitations(t *testing.T) {
	r := invitedRoster()
	r.recover("a", []string{"a"}, noon)
	assert.Empty(t, r.open(noon), "open invitations after the recovery")
}

func TestWorkerCannotChangeTheMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _ := newMember(t, "b", "ac")
		_, _, _, err := n.Invite(t.Context(), "d", Terms{TTL: time.Hour})
		assert.ErrorContains(t, err, "this node has no vote", "invitation")
		_, err = n.Remove(t.Context(), "c", true)
		assert.ErrorContains(t, err, "this node has no vote", "removal")
		assert.ErrorContains(t, n.Tag(t.Context(), "a", []string{"db"}), "this node has no vote", "change of its own tags")
	})
}

func TestRemovedNodeRecognizesNoMember(t *testing.T) {
	a, _, w := voterWithWorkers(t)
	leaf, err := x509.ParseCertificate(a.Identity().certificate().Certificate[0])
	require.NoError(t, err)
	require.Equal(t, "a", w.NameOf(leaf), "owner of the key before the removal")
	w.retire(w.Identity().key())
	assert.Empty(t, w.NameOf(leaf), "owner of the key after the removal")
}

func TestJoinRefusesSignersThatTheTokenDoesNotName(t *testing.T) {
	f := newFounder(t)
	a := f.applicant(f.invite("b"))
	a.Token.Signers = hash("a file that the member does not have")
	_, err := a.Join(t.Context())
	assert.ErrorContains(t, err, "no member has the apply.signers file")
	assert.Equal(t, "A", f.members(), "members after the refusal")
}

func TestRequestOfAConfinedWorkerIsFiltered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _ := newMember(t, "a", "w")
		read := func() (*message, error) {
			return n.readConfined(strings.NewReader(`{"protocol":1,"removed":true}`), *n.Identity().Roster.byName("w"))
		}
		_, err := read()
		assert.ErrorContains(t, err, "does not accept confined workers", "request to a voter without a filter")

		n.cfg.Admit = func(string, json.RawMessage) (json.RawMessage, error) { return []byte(`{"protocol":1}`), nil }
		request, err := read()
		require.NoError(t, err)
		assert.False(t, request.Removed, "the voter should not see a field that the filter has dropped")
	})
}
