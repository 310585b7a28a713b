package roster

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestReusableTokenTakesNoOtherName(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		f.add("single", Terms{})
		web := f.invite("web*", Terms{Confined: true, Reusable: true})
		f.join("web1", web)
		f.invite("invited", Terms{})
		token := f.invite("*", Terms{Confined: true, Reusable: true, Max: 1})
		pass(time.Minute)
		for name, want := range map[string]string{
			"b": "in use", "single": "in use", "web1": "in use", "invited": "in use",
			"x y": "not valid", "-x": "not valid", "web*": "not valid",
		} {
			_, err := f.tryJoin(name, token)
			wantError(t, err, want)
		}
		_, err := f.tryJoin("db", web)
		wantError(t, err, "not valid")

		f.join("x", token)
		_, err = f.tryJoin("y", token)
		wantError(t, err, "limit of members")
		testutil.Must(t, f.a.Revoke(t.Context(), "web*"))
		pass(time.Second)
		_, err = f.tryJoin("web2", web)
		wantError(t, err, "not valid")
	})
}

func TestReusableTokenReplacesOnlyADisconnectedMember(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		token := f.invite("w*", Terms{Confined: true, Reusable: true, Max: 1})
		f.join("w", token)
		testutil.Must(t, f.a.Tag(t.Context(), "w", []string{"db"}))
		f.connect("c", "a", "b", "w")
		pass(time.Minute)
		_, err := f.send(newIdentity("w"), &message{Join: &application{Name: "w", Secret: token.Secret, Commit: true}})
		wantError(t, err, "in use")

		f.connect("c", "a", "b")
		disconnected := time.Now()
		next := f.join("w", token)
		m := f.roster().byName("w")
		assert.Equal(t, next.key(), m.Key, "key of the replacement")
		assert.Nil(t, m.Tags, "tags of the replacement")
		assert.GreaterOrEqual(t, time.Since(disconnected), replaceAfter, "time from the disconnection to the replacement")
	})
}

func TestRenewedTokenKeepsItsMembers(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		terms := Terms{Confined: true, Reusable: true, Max: 1}
		f.join("w1", f.invite("w*", terms))
		renewed := f.invite("w*", terms)
		_, err := f.tryJoin("w2", renewed)
		wantError(t, err, "limit of members")
		f.join("w1", renewed)
	})
}

func TestHostsThatCameAndWentLeaveNothing(t *testing.T) {
	testutil.Costly(t)
	hosts := 1000
	if testing.Short() {
		hosts = reusableJoinsBurst + 20
	}
	withCluster(t, func(t *testing.T, f *testCluster) {
		token := f.invite("w*", Terms{Confined: true, Reusable: true})
		began := time.Now()
		for i := range hosts {
			id := newIdentity(fmt.Sprint("w", i))
			applicant := Applicant{Now: time.Now, Dial: f.dial}
			request := application{Name: id.Name, Secret: token.Secret, Commit: true}
			_, err := applicant.apply(t.Context(), id.certificate(), token.Contacts[0], request)
			testutil.Must(t, err)
			_, err = f.send(id, &message{Leave: true})
			testutil.Must(t, err)
		}
		if took := time.Since(began); took.Seconds()*reusableJoinsPerSecond < float64(hosts-reusableJoinsBurst) {
			t.Errorf("%d joins took only %v", hosts, took)
		}
		pass(time.Minute)
		s := f.a.state.Load()
		assert.Empty(t, s.Roster.Removed, "remembered keys of removed members")
		assert.LessOrEqual(t, len(f.a.contacts.results), 3, "remembered contacts")
		assert.Empty(t, f.a.absences.away, "remembered absences")
	})
}

func TestReservedNames(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		token := f.invite("*", Terms{Confined: true, Reusable: true})
		for _, name := range []string{"owner", "all"} {
			_, err := f.tryJoin(name, token)
			wantError(t, err, "is reserved")
			_, err = f.tryInvite(name, Terms{})
			wantError(t, err, "is reserved")
			_, err = Found(name, "a:1")
			wantError(t, err, "is reserved")

			existing := Member{Name: name, Key: newIdentity(name).key(), Worker: true, Confined: true}
			if err := f.a.change(t.Context(), func(r *Roster) error { return r.add(existing) }); err != nil {
				t.Fatal(err)
			}
			f.join(name, f.invite(name, Terms{Replace: true}))
		}
	})
}
