package roster

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// founder is the only voter of a cluster, on a real port.
type founder struct {
	*Node
	t        *testing.T
	log      *testutil.Buffer
	ahead    atomic.Int64 // its clock, and that of applicants
	requests atomic.Int32 // that have passed the handshake

	connected atomic.Value // Cluster.Connected
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return port
}

func (f *founder) now() time.Time { return time.Now().Add(time.Duration(f.ahead.Load())) }

func newFounder(t *testing.T) *founder { return newNamedFounder(t, "a") }

func newNamedFounder(t *testing.T, name string) *founder {
	f, port, dir, settings := &founder{t: t, log: new(testutil.Buffer)}, listen(t), t.TempDir(), store.NewSettings()
	id, err := Found(name, port.Addr().String())
	if err := errors.Join(err, id.Save(dir)); err != nil {
		t.Fatal(err)
	}
	f.Node = New(Config{
		DataDir: dir, Logger: hclog.New(&hclog.LoggerOptions{Output: f.log, Level: hclog.Trace}), Now: f.now, Settings: settings,
		Cluster: func() Cluster {
			connected, _ := f.connected.Load().([]string)
			return Cluster{Store: storeOf("a"), Connected: connected}
		},
		Moved: func() {}, Joined: func(string, string) {},
		Answer:  func(_ string, body json.RawMessage) (json.RawMessage, error) { return body, nil },
		Signers: noSigners,
	})
	f.Configure(Options{Node: name, Address: port.Addr().String(), JobSet: election.JobSet{ID: "jobs"}})
	var served sync.WaitGroup
	served.Go(func() {
		for {
			raw, err := port.Accept()
			if err != nil {
				return
			}
			served.Go(func() {
				defer raw.Close()
				conn := tls.Server(raw, &tls.Config{GetConfigForClient: func(h *tls.ClientHelloInfo) (*tls.Config, error) { return f.TLSConfig(h), nil }})
				if conn.Handshake() == nil {
					f.requests.Add(1)
					f.Serve(t.Context(), conn)
				} else {
					_, _ = io.Copy(io.Discard, raw) // so that the client can read the alert
				}
			})
		}
	})
	t.Cleanup(func() {
		port.Close()
		served.Wait()
		settings.Close()
	})
	return f
}

func (f *founder) invite(name string) *Token {
	f.t.Helper()
	text, _, _, err := f.Invite(f.t.Context(), name, Terms{TTL: time.Hour})
	require.NoError(f.t, err, "inviting %s", name)
	token, err := ParseToken(text)
	require.NoError(f.t, err, "parsing the token of %s", name)
	return token
}

// applicant stores its identity in Earlier.
func (f *founder) applicant(token *Token) *Applicant {
	a := &Applicant{Token: token, Port: listen(f.t), Now: f.now}
	a.Address = a.Port.Addr().String()
	a.Save = func(id *Identity) error { a.Earlier = new(*id); return nil }
	return a
}

func (f *founder) members() string { return votes(f.state.Load().Roster) }

// A join that fails changes nothing on either side.
func TestJoinIsRefused(t *testing.T) {
	for name, tt := range map[string]struct {
		spoil func(*founder, *Applicant)
		want  string
		// silent: the member must not have got a request, because it is not trusted or has no invitation.
		silent bool
	}{
		"wrong secret": {func(_ *founder, a *Applicant) { a.Token.Secret += "x" }, "token is not valid", false},
		"other name":   {func(f *founder, a *Applicant) { f.invite("c"); a.Token.Name = "c" }, "token is not valid", false},
		"expired":      {func(f *founder, _ *Applicant) { f.ahead.Store(int64(time.Hour)) }, "token is not valid", true},
		"expired, beside an open one": {func(f *founder, _ *Applicant) {
			f.ahead.Store(int64(time.Minute))
			f.invite("c")
			f.ahead.Store(int64(time.Hour))
		}, "token is not valid", false},
		"revoked": {func(f *founder, _ *Applicant) {
			if err := f.Revoke(f.t.Context(), "b"); err != nil {
				f.t.Fatal(err)
			}
		}, "token is not valid", true},
		"superseded":               {func(f *founder, _ *Applicant) { f.invite("b") }, "token is not valid", false},
		"another cluster's secret": {func(f *founder, a *Applicant) { a.Token.Secret = newFounder(f.t).invite("b").Secret }, "token is not valid", false},
		"another cluster's token": {func(f *founder, a *Applicant) {
			address := a.Token.Contacts[0].Address
			a.Token = newFounder(f.t).invite("b")
			a.Token.Contacts[0].Address = address
		}, "a different key", true},
		"wrong fingerprint": {func(_ *founder, a *Applicant) { a.Token.Contacts[0].Key = newIdentity("").key() }, "a different key", true},
		"clock":             {func(_ *founder, a *Applicant) { a.Now = func() time.Time { return time.Now().Add(-time.Minute) } }, "clocks", false},
		"no way back": {func(f *founder, a *Applicant) {
			other := listen(f.t)
			f.t.Cleanup(answerProbes(other, newIdentity("").certificate()))
			a.Address = other.Addr().String()
		}, "cannot connect back", false},
		"a member's address": {func(_ *founder, a *Applicant) { a.Address = a.Token.Contacts[0].Address }, "a different key", false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFounder(t)
			a := f.applicant(f.invite("b"))
			tt.spoil(f, a)
			version := f.state.Load().Roster.Version
			if _, err := a.Join(t.Context()); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v, want %q", err, tt.want)
			}
			assert.Nil(t, a.Earlier, "identity that the applicant has stored")
			assert.Equal(t, version, f.state.Load().Roster.Version, "version of the roster, whose members are %s", f.members())
			if tt.silent {
				assert.Zero(t, f.requests.Load(), "requests that passed the handshake")
			} else {
				assert.NotZero(t, f.requests.Load(), "requests that passed the handshake")
			}
		})
	}
}

func TestTokenWorksOnce(t *testing.T) {
	f := newFounder(t)
	token := f.invite("b")
	f.invite("c") // so the port stays open
	var joined atomic.Int32
	var both sync.WaitGroup
	var checked sync.WaitGroup // both pass the checks before one commits
	checked.Add(2)
	for range 2 {
		a, once := f.applicant(token), sync.OnceFunc(checked.Done)
		a.Save = func(*Identity) error { once(); checked.Wait(); return nil }
		both.Go(func() {
			defer once()
			if _, err := a.Join(t.Context()); err == nil {
				joined.Add(1)
			} else {
				assert.ErrorIs(t, err, errToken, "join that lost the race")
			}
		})
	}
	both.Wait()
	_, err := f.applicant(token).Join(t.Context())
	assert.ErrorIs(t, err, errToken, "later join with the used token")
	assert.Equal(t, int32(1), joined.Load(), "successful joins")
	assert.Equal(t, "Ab", f.members(), "members")
	file, err := os.ReadFile(filepath.Join(f.cfg.DataDir, FileName))
	if err != nil || strings.Contains(string(file)+f.log.String(), token.Secret) {
		t.Errorf("the secret is stored or logged, or %v", err)
	}
}

func TestInterruptedJoin(t *testing.T) {
	f := newFounder(t)
	token := f.invite("b")
	first := f.applicant(token)
	first.Save = func(id *Identity) error {
		if id.Roster != nil {
			return errors.New("power failure")
		}
		first.Earlier = new(*id)
		return nil
	}
	if _, err := first.Join(t.Context()); err == nil || f.members() != "Ab" {
		t.Fatalf("%v, with the members %s", err, f.members())
	}
	f.ahead.Store(int64(2 * time.Hour))
	again := f.applicant(token)
	again.Earlier = first.Earlier
	admitted, err := again.Join(t.Context())
	require.NoError(t, err, "repeated join")
	assert.True(t, admitted.IsMember(), "the node should be a member after the repeated join")
	assert.Equal(t, "Ab", f.members(), "members after the repeated join")
}

// A running agent listens as soon as the identity has a roster.
func TestJoinFreesThePortFirst(t *testing.T) {
	f := newFounder(t)
	a := f.applicant(f.invite("b"))
	a.Save = func(id *Identity) error {
		if id.Roster == nil {
			return nil
		}
		port, err := net.Listen("tcp", a.Address)
		if err != nil {
			return err
		}
		return port.Close()
	}
	if _, err := a.Join(t.Context()); err != nil {
		t.Error(err)
	}
}

// What others than members can get from the port.
func TestUnknownKeys(t *testing.T) {
	f := newFounder(t)
	token := f.invite("b")
	member := token.Contacts[0]
	b, err := f.applicant(token).Join(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	f.invite("c")
	stranger := newIdentity("").certificate()
	ask := func(cert tls.Certificate, m *message) (*message, error) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		return Dialer(nil).call(ctx, cert, member, m, time.Now)
	}
	if answer, err := ask(b.certificate(), &message{}); err != nil || answer.Roster == nil {
		t.Errorf("a member gets %+v, %v", answer, err)
	}
	for _, m := range []*message{{}, {Removed: true}, {Body: []byte("{}")}, {Join: &application{Name: strings.Repeat("c", maxUntrustedMessage)}}} {
		if answer, err := ask(stranger, m); err == nil || f.ID() == "" {
			t.Errorf("an unknown key gets %+v for %.80v", answer, m)
		}
	}

	if _, err := f.Remove(t.Context(), "b", false); err != nil {
		t.Fatal(err)
	}
	for _, m := range []*message{{}, {Body: []byte("{}")}, {Join: &application{Name: "b", Secret: token.Secret}}} {
		answer, err := ask(b.certificate(), m)
		require.NoError(t, err, "request %+v with a removed key", m)
		assert.True(t, answer.Removed, "the answer to %+v should report the removal", m)
		assert.Nil(t, answer.Roster, "roster that a removed key gets for %+v", m)
		assert.Nil(t, answer.Body, "body that a removed key gets for %+v", m)
	}

	f.unknownKeyRequests.SetLimit(0)
	for range unknownKeyBurst + 1 {
		_, err = ask(stranger, &message{Join: &application{Name: "c"}})
	}
	if err == nil || !strings.Contains(err.Error(), "too many") {
		t.Errorf("after many wrong tokens: %v", err)
	}
}

func TestOtherVersion(t *testing.T) {
	_, err := readMessage(strings.NewReader(`{"protocol":2,"program":"9.0.0"}`), maxMessage)
	if !errors.As(err, new(Refusal)) || !strings.Contains(err.Error(), "9.0.0") {
		t.Errorf("error %v", err)
	}
}

func TestDamagedFile(t *testing.T) {
	f := newFounder(t)
	path := filepath.Join(f.cfg.DataDir, FileName)
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"", "null", string(whole[:len(whole)/2]), strings.Replace(string(whole), `"name": "a"`, `"name": "b"`, 1)} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		n := New(f.cfg)
		n.Configure(Options{Node: "a", Address: "a:1"})
		seat := n.Seat()
		assert.Nil(t, seat.Voters, "voters from the file %q", text)
		assert.Contains(t, seat.Barred, "is damaged", "diagnosis of the file %q", text)
		assert.Contains(t, seat.Barred, "-replace a", "advice for the file %q", text)
	}
}

func noSigners() (file []byte, cluster string, err error) { return nil, "", nil }
