package roster

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// useSlowNameServer resolves every name to 127.0.0.1 after a delay, until the test ends.
func useSlowNameServer(t *testing.T, delay time.Duration) {
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	testutil.Must(t, err)
	go func() {
		for packet := make([]byte, 1500); ; {
			var m dnsmessage.Message
			n, client, err := server.ReadFrom(packet)
			if err != nil || m.Unpack(packet[:n]) != nil {
				return
			}
			m.Response, m.Authoritative = true, true
			if q := m.Questions[0]; q.Type == dnsmessage.TypeA {
				m.Answers = []dnsmessage.Resource{{
					Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
					Body:   &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}},
				}}
			}
			answer, _ := m.Pack()
			server.WriteTo(answer, client)
		}
	}()
	// Queries wait for a fixed instant, so that the timeouts in the machine's resolv.conf do not matter.
	ready := time.Now().Add(delay)
	net.DefaultResolver.Dial = func(context.Context, string, string) (net.Conn, error) {
		<-time.After(time.Until(ready))
		return net.Dial("udp", server.LocalAddr().String())
	}
	t.Cleanup(func() {
		net.DefaultResolver.Dial = nil
		server.Close()
	})
}

func TestDialWaitsForASlowNameServer(t *testing.T) {
	testutil.Long(t, "waits for a name server")
	port, err := net.Listen("tcp", "127.0.0.1:0")
	testutil.Must(t, err)
	voter := newIdentity("a")
	defer answerProbes(port, voter.certificate())()
	useSlowNameServer(t, exchangeTimeout+time.Second/2)

	address := strings.Replace(port.Addr().String(), "127.0.0.1", "voter.test.", 1)
	conn, err := Dialer(nil).dial(t.Context(), newIdentity("b").certificate(), contact{Address: address, Key: voter.key()})
	testutil.Must(t, err)
	conn.Close()
}
