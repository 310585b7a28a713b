package roster

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
)

const oldVersion, stepForOldVersion = "0.11.0", " runs version 0.11.0, which is older than 0.12: upgrade all nodes to 0.12 first"

// fixedAnswer is a member that gives the same answer to each request.
type fixedAnswer struct {
	*Node
	answer message
}

func (f *fixedAnswer) Serve(_ context.Context, conn *tls.Conn) {
	if _, err := readMessage(conn, maxMessage); err == nil {
		answer := f.answer
		answer.Protocol = protocolVersion
		_ = json.NewEncoder(conn).Encode(answer)
	}
}

// downgrade replaces a voter with one of oldVersion that has a newer roster.
func (f *testCluster) downgrade(n *Node) {
	pass(time.Second) // The voter learns of recent changes first.
	f.stop(n)
	newer := f.roster().clone()
	newer.Version += 10
	f.nodes.Store(n.state.Load().Address, &fixedAnswer{n, message{Program: oldVersion, Roster: newer, JobSet: "jobs"}})
}

// sendAsOld makes a request of oldVersion to the voter a.
func (f *testCluster) sendAsOld(from *Identity, request message) *message {
	conn, err := Dialer(f.dial).dial(f.t.Context(), from.certificate(), f.roster().byName("a").contact())
	require.NoError(f.t, err)
	defer conn.Close()
	request.Protocol, request.Program = protocolVersion, oldVersion
	require.NoError(f.t, json.NewEncoder(conn).Encode(request))
	answer, err := readMessage(conn, maxMessage)
	require.NoError(f.t, err)
	return answer
}

func TestOldNodeCannotJoin(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		token := f.invite("w", Terms{Confined: true})
		answer := f.sendAsOld(newIdentity("w"), message{Join: &application{Name: "w", Secret: token.Secret, Commit: true}})
		assert.True(t, answer.Refused, "the join should be refused")
		assert.Contains(t, answer.Error, "w"+stepForOldVersion, "reason")
		assert.Nil(t, f.roster().byName("w"), "member")
	})
}

func TestNodeDoesNotJoinAnOldVoter(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		token := f.invite("w", Terms{Confined: true})
		f.downgrade(f.c)
		_, err := f.tryJoin("w", token)
		assert.ErrorContains(t, err, "c"+stepForOldVersion)
		assert.Nil(t, f.roster().byName("w"), "member")
	})
}

// The old voters still have a majority, so a recovery would start each firing twice.
func TestOldMembersAreNotLost(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		before := f.roster().Version
		f.downgrade(f.b)
		f.downgrade(f.c)
		f.connect("a")
		_, _, err := f.a.Recover(t.Context(), []string{"a"})
		assert.ErrorContains(t, err, "b"+stepForOldVersion)
		assert.Equal(t, before, f.roster().Version, "version of the roster")
	})
}

// An old member that got an error would take this node for lost.
func TestOldMemberIsAnsweredButIgnored(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		f.stop(f.c)
		before, newer := f.roster().Version, f.roster().clone()
		newer.Version += 10
		answer := f.sendAsOld(f.identities["c"], message{Roster: newer})
		require.Empty(t, answer.Error, "error")
		assert.True(t, answer.ReachesMajority, "the answer should say that a majority is running")
		assert.Empty(t, answer.JobSet, "job-set ID")
		assert.Equal(t, before, f.roster().Version, "version of the roster")
		assert.Equal(t, oldVersion, f.a.Status().Members[2].Version, "version of c")
	})
}

func TestOldWorkerIsNotMerelyAway(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		worker := f.add("w", Terms{RemoveAfter: time.Hour})
		assert.True(t, f.a.Away("w", election.StatusUnreachable), "a current worker should be away")
		f.sendAsOld(worker, message{})
		assert.False(t, f.a.Away("w", election.StatusUnreachable), "an old worker should be reported")
	})
}

func TestMessageHasTheFlagsThatOldMembersExpect(t *testing.T) {
	var sent strings.Builder
	require.NoError(t, new(message).write(&sent))
	assert.Contains(t, sent.String(), `"knows_workers":true,"knows_confined":true,"knows_large_rosters":true`)
}

func TestUnknownKeyIsRecognisedByItsCode(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		f.invite("w", Terms{}) // Without an invitation, the handshake would fail.
		assert.True(t, f.sendAsOld(newIdentity("x"), message{}).UnknownKey, "the answer should have the code")

		f.stop(f.a)
		f.nodes.Store("a:1", &fixedAnswer{f.a, message{Error: "reworded", UnknownKey: true}})
		_, err := f.send(newIdentity("x"), new(message))
		assert.ErrorIs(t, err, errUnknown)
	})
}
