package roster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// fill adds workers to a roster until it has a number of members.
func fill(r *Roster, size int, confined bool) {
	for i := len(r.Members); i < size; i++ {
		m := Member{Name: fmt.Sprint("filler", i), Key: encodeKey(fmt.Appendf(nil, "%032d", i)), Worker: true, Confined: confined}
		if !confined {
			m.Address = m.Name + ":1"
		}
		r.Members = append(r.Members, m)
	}
}

func TestLimitsOfTheMembers(t *testing.T) {
	for name, c := range map[string]struct {
		limit    int
		confined bool
		refusal  string
	}{
		"confined workers": {1024, true, "has 1024 members, which is the limit"},
		"ordinary workers": {256, false, "has 256 members that are not confined"},
	} {
		t.Run(name, func(t *testing.T) {
			r := rosterOf("abc", "")
			fill(r, c.limit-1, c.confined)
			admit := func(name string) error {
				i := Invitation{Name: name, Expires: noon.Add(time.Hour), Worker: true, Confined: c.confined}
				i.Hash = i.hashOf(name)
				require.NoError(t, r.invite(i, noon))
				return r.admit(Member{Name: name, Key: newIdentity(name).key(), Address: name + ":1"}, name, noon)
			}
			require.NoError(t, admit("last"))
			assert.NotNil(t, decode(r.encode()), "the full roster should be valid")
			assert.ErrorContains(t, admit("further"), c.refusal)

			fill(r, c.limit+1, c.confined)
			assert.Nil(t, decode(r.encode()), "a larger roster should be invalid")
		})
	}
}

func TestAllHostsOfATokenJoinAtOnce(t *testing.T) {
	testutil.Costly(t)
	hosts := maxMembers - 3
	if testing.Short() {
		hosts = 2 * reusableJoinsBurst
	}
	withCluster(t, func(t *testing.T, f *testCluster) {
		token := f.invite("w*", Terms{Confined: true, Reusable: true, Max: hosts})
		pass(time.Second)
		assert.Equal(t, hosts, f.a.Invited(), "nodes that may join")
		began, versionBefore := time.Now(), f.roster().Version

		errs := make([]error, hosts)
		lists.Parallel(errs, func(i int, _ error) {
			applicant := Applicant{Token: token, Name: fmt.Sprint("w", i), Save: func(*Identity) error { return nil }, Now: time.Now, Dial: f.dial}
			_, errs[i] = applicant.Join(t.Context())
		})
		require.NoError(t, errors.Join(errs...))
		assert.Len(t, f.roster().Members, 3+hosts, "members")
		assert.LessOrEqual(t, time.Since(began), 5*time.Second, "time for all joins")
		assert.LessOrEqual(t, int(f.roster().Version-versionBefore), batchesBurst+5, "writes of the roster")
	})
}

func TestQuotaOfAToken(t *testing.T) {
	var quotas tokenQuotas
	small, large := Invitation{Hash: "small", Max: 1}, Invitation{Hash: "large", Max: 1000}
	open := []Invitation{small, large}
	now := time.Now()
	for _, c := range []struct {
		invitation Invitation
		joins      int
	}{{small, reusableJoinsBurst}, {large, 1000}} {
		quota := quotas.of(c.invitation, open)
		assert.True(t, quota.joins.AllowN(now, c.joins), "%d hosts should join at once", c.joins)
		assert.False(t, quota.joins.AllowN(now, 1), "a further join should wait")
		assert.True(t, quota.requests.AllowN(now, requestsPerJoin*c.joins), "their requests should be allowed")
		assert.False(t, quota.requests.AllowN(now, 1), "a further request should wait")
	}
	assert.False(t, quotas.of(small, open).joins.AllowN(now, 1), "the use of a different token should not refill a quota")
}

func TestFailedEditDoesNotAffectItsBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, writes := rosterOf("abc", ""), 0
		b := newBatcher(func(_ context.Context, edit func(*Roster) error) error {
			writes++
			return edit(r)
		})
		b.writes.AllowN(time.Now(), batchesBurst) // The edits then wait for the same write.

		errs := make([]error, 3)
		lists.Parallel([]string{"a", "b", "c"}, func(i int, name string) {
			errs[i] = b.change(t.Context(), func(r *Roster) error {
				r.byName(name).Moves++
				if name == "b" {
					return errToken
				}
				return nil
			})
		})
		assert.Equal(t, []error{nil, errToken, nil}, errs, "results")
		assert.Equal(t, []uint64{1, 0, 1}, lists.Map(r.Members, func(m Member) uint64 { return m.Moves }), "edits that took effect")
		assert.Equal(t, 1, writes, "writes")
	})
}

func TestManyConfinedWorkersAreCounted(t *testing.T) {
	r := rosterOf("a", "")
	fill(r, 2, true)
	assert.Equal(t, "a at a:1, filler1 (confined)", r.String())
	fill(r, 1001, true)
	assert.Equal(t, "a at a:1, 1000 confined workers", r.String())
}

// dropPackets is the Dialer behind a firewall, or of a voter whose queue of connections is full.
func dropPackets(ctx context.Context, _, _ string) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// acceptSilently is the Dialer of a voter that lacks the time for a handshake.
func acceptSilently(context.Context, string, string) (net.Conn, error) {
	silent, _ := net.Pipe()
	return silent, nil
}

func TestJoinWaitsForOverloadedVoters(t *testing.T) {
	// A join makes one connection for its first step, three for the check, and one for the commit.
	for name, c := range map[string]struct {
		dialsBefore int32
		overloaded  Dialer
	}{
		"handshake of the first step": {0, acceptSilently},
		"handshakes of the check":     {1, acceptSilently},
		"connections of the check":    {1, dropPackets},
		"connection of the commit":    {4, dropPackets},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, f *testCluster) {
				token := f.invite("w*", Terms{Confined: true, Reusable: true})
				pass(time.Second)
				var dials atomic.Int32
				recovery := time.Now().Add(time.Minute)
				dial := func(ctx context.Context, network, address string) (net.Conn, error) {
					if dials.Add(1) > c.dialsBefore && time.Now().Before(recovery) {
						return c.overloaded(ctx, network, address)
					}
					return f.dial(ctx, network, address)
				}
				applicant := Applicant{Token: token, Name: "w", Save: func(*Identity) error { return nil }, Now: time.Now, Dial: dial}
				_, err := applicant.Join(t.Context())
				assert.NoError(t, err)
			})
		})
	}
}

func TestJoinFailsSoonBehindAFirewall(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		applicant := Applicant{Token: f.invite("w*", Terms{Confined: true, Reusable: true}), Name: "w", Now: time.Now, Dial: dropPackets}
		began := time.Now()
		_, err := applicant.Join(t.Context())
		require.ErrorContains(t, err, "timed out")
		assert.LessOrEqual(t, time.Since(began), 3*exchangeTimeout, "time until the error")
	})
}
