package roster

import (
	"context"
	"crypto/tls"
	"net"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestAwaitCaller(t *testing.T) {
	for protocol, want := range map[string]string{Protocol: "127.0.0.1", "yacron2-gossip/1": "127.0.0.1", "h2": ""} {
		port, err := net.Listen("tcp", "127.0.0.1:0")
		testutil.Must(t, err)
		silent, err := net.Dial("tcp", port.Addr().String()) // must not hide the next client
		testutil.Must(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			defer cancel()
			_, _ = tls.Dial("tcp", port.Addr().String(), &tls.Config{NextProtos: []string{protocol}}) // always refused
		}()
		if got, _ := AwaitCaller(ctx, port); got != want {
			t.Errorf("%s: the caller is %q, want %q", protocol, got, want)
		}
		silent.Close()
	}
}

func TestSharedVoter(t *testing.T) {
	r := &Roster{Members: []Member{{Name: "a", Address: "a:1", Vote: true}, {Name: "w", Address: "w:1", Worker: true}}}
	for c, want := range map[contact]string{
		{Name: "a", Address: "new:1"}: "a",
		{Address: "a:1"}:              "a",
		{Name: "w", Address: "w:1"}:   "",
		{Name: "x", Address: "a:2"}:   "",
	} {
		token := Token{Name: "a", Contacts: []contact{c}}
		if got := token.SharedVoter(r); got != want {
			t.Errorf("%+v: got %q, want %q", c, got, want)
		}
	}
}

func TestMemberTokenAdmitsNoOtherKey(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		f.add("w", Terms{})
		f.invite("other", Terms{}) // so that the voters listen to unknown keys
		text, err := f.a.MemberToken("w")
		testutil.Must(t, err)
		token, err := ParseToken(text)
		testutil.Must(t, err)
		_, err = f.tryJoin("w", token)
		wantError(t, err, errToken.Error())
	})
}
