package gossip

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestValidate(t *testing.T) {
	good := baseConfig()
	good.NodeName, good.Listen, good.Peers = "a", "0.0.0.0:8443", []string{"b:8443", "[::1]:8443"}
	good.CAFile, good.CertFile, good.KeyFile = "ca", "cert", "key"
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	many := make([]string, MaxPeers+1)
	for i := range many {
		many[i] = strings.Repeat("x", i+1) + ":1"
	}
	for _, test := range []struct {
		change func(*Config)
		want   string
	}{
		{func(c *Config) { c.NodeName = "" }, "node name"},
		{func(c *Config) { c.NodeName = "a\n" }, "node name"},
		{func(c *Config) { c.InstanceID = "A" + strings.Repeat("0", 31) }, "instance id"},
		{func(c *Config) { c.Listen = "8443" }, "listen address"},
		{func(c *Config) { c.Listen = "a:99999" }, "listen address"},
		{func(c *Config) { c.Peers = []string{":8443"} }, "no host"},
		{func(c *Config) { c.Peers = []string{"b:0"} }, "port"},
		{func(c *Config) { c.Peers = []string{"b:http"} }, "port"},
		{func(c *Config) { c.Peers = []string{"b:1", "b:1"} }, "twice"},
		{func(c *Config) { c.Peers = many }, "at most"},
		{func(c *Config) { c.CAFile = "" }, "no CA file"},
		{func(c *Config) { c.CertFile = "" }, "no certificate file"},
		{func(c *Config) { c.KeyFile = "" }, "no key file"},
		{func(c *Config) { c.Interval = 0 }, "interval"},
		{func(c *Config) { c.ConnectTimeout = -1 }, "connect timeout"},
		{func(c *Config) { c.DriftAfter = 0 }, "drift after"},
		{func(c *Config) { c.Distribution = "random" }, "distribution"},
	} {
		c := good
		test.change(&c)
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("want an error about %q, got %v", test.want, err)
		}
		if _, err := New(c); err == nil {
			t.Errorf("made a manager in spite of a bad %s", test.want)
		}
	}
	for hostPort, want := range map[string]string{"b.example:1": "b.example", "[::1]:1": "::1", "[fe80::1%eth0]:1": "fe80::1", "odd": "odd"} {
		if got := serverName(hostPort); got != want {
			t.Errorf("%s is verified as %s, want %s", hostPort, got, want)
		}
	}
}

func TestCheckProtocol(t *testing.T) {
	for release, test := range map[string]struct {
		hello hello
		want  error
	}{
		"0.4":        {hello{ProtocolMin: 1, ProtocolMax: 1}, errTooOld},
		"0.10":       {hello{ProtocolMin: 1, ProtocolMax: 2}, errTooOld},
		"0.11":       {hello{ProtocolMin: 2, ProtocolMax: 3}, errTooOld},
		"0.12":       {hello{ProtocolMin: 3, ProtocolMax: 4}, nil},
		"this one":   {new(Manager).hello(), nil},
		"a next one": {hello{ProtocolMin: protocolMax, ProtocolMax: protocolMax + 1}, nil},
	} {
		assert.Equal(t, test.want, test.hello.checkProtocol(), "release %s", release)
	}
	assert.ErrorContains(t, hello{ProtocolMin: protocolMax + 1, ProtocolMax: protocolMax + 1}.checkProtocol(), "no common protocol version")
}

func TestHelloWithUnknownFields(t *testing.T) {
	h, err := readHello(bytes.NewReader(appendFrame[uint16](nil, []byte(`{"protocol_min":1,"protocol_max":4,"instance_id":"`+strings.Repeat("a", 32)+`","clock":"x","more":{"a":[1]}}`))))
	require.NoError(t, err, "reading a hello with unknown fields")
	assert.Equal(t, 4, h.ProtocolMax, "highest version in a hello with unknown fields")
}

func TestBackoff(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 1000).Draw(t, "failures")
		d := backoff(n, longestPause, rapid.Float64Range(0, 0.999999).Draw(t, "random"))
		if d < firstPause/2 || d > longestPause {
			t.Fatalf("after %d failures: %v", n, d)
		}
		if n == 1 && d > firstPause {
			t.Fatalf("the first pause is %v", d)
		}
		if n > 5 && d < longestPause/2 {
			t.Fatalf("after %d failures only %v", n, d)
		}
	})
}

func TestPacketAllowed(t *testing.T) {
	ping := []byte{msgPing, 0x80}
	compound := []byte{msgCompound, 2, 0, 2, 0, 1, msgPing, 0x80, msgUser}
	for _, test := range []struct {
		name   string
		packet []byte
		want   bool
	}{
		{"ping", ping, true},
		{"with checksum", append([]byte{msgChecksum, 0, 0, 0, 0}, ping...), true},
		{"compound", compound, true},
		{"compound with checksum", append([]byte{msgChecksum, 0, 0, 0, 0}, compound...), true},
		{"empty", nil, false},
		{"only a checksum", []byte{msgChecksum, 0, 0, 0, 0}, false},
		{"compressed", []byte{9, 0x80}, false},
		{"encrypted", []byte{10}, false},
		{"push", []byte{msgPushPull}, false},
		{"compressed inside", []byte{msgCompound, 1, 0, 1, 9}, false},
		{"compound inside", []byte{msgCompound, 1, 0, 2, msgCompound, 0}, false},
		{"truncated", []byte{msgCompound, 3, 0, 1}, false},
		{"part too long", []byte{msgCompound, 1, 0, 9, msgPing}, false},
	} {
		if got := messages(test.packet) != nil; got != test.want {
			t.Errorf("%s: allowed %v", test.name, got)
		}
	}
}

func TestFrameGuard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFrameGuard(nil, func(error) {})
		ping := []byte{0, framePing, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1}
		for range 2 { // a pause restores one burst and no more
			for range pingBurst {
				if err := g.scan(ping); err != nil {
					t.Fatal(err)
				}
			}
			if err := g.scan(ping); !errors.Is(err, errPingFlood) {
				t.Errorf("one more ping gives %v", err)
			}
			<-time.After(time.Hour)
		}
	})
}

func TestGate(t *testing.T) {
	g := new(gate)
	var conns []*closeCounter
	var leave []func()
	for range 4 {
		c := &closeCounter{}
		conns = append(conns, c)
		leave = append(leave, g.enter(c, 2))
	}
	for i, want := range []int{1, 1, 0, 0} {
		assert.Equal(t, want, conns[i].closed, "how often connection %d was closed; only the two oldest should be", i)
	}
	for _, f := range leave {
		f()
		f()
	}
	if n := g.conns.Len(); n != 0 {
		t.Errorf("%d are still inside", n)
	}
	g.enter(conns[2], 2)
	g.closeAll()
	last := &closeCounter{}
	g.enter(last, 2)()
	if conns[2].closed != 1 || last.closed != 1 {
		t.Error("a closed gate lets connections live")
	}
}

type closeCounter struct {
	net.Conn
	closed int
}

func (c *closeCounter) Close() error { c.closed++; return nil }

func TestLimiter(t *testing.T) {
	var l limiter
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for i, test := range []struct {
		after time.Duration
		held  int
		ok    bool
	}{{0, 0, true}, {time.Second, 0, false}, {2 * time.Second, 0, false}, {10 * time.Second, 2, true}, {20 * time.Second, 0, true}} {
		if held, ok := l.allow(now.Add(test.after), 10*time.Second); held != test.held || ok != test.ok {
			t.Errorf("%d: held %d, allowed %v", i, held, ok)
		}
	}
	l.allow(now.Add(21*time.Second), 10*time.Second)
	l.reset()
	if held, ok := l.allow(now.Add(22*time.Second), 10*time.Second); held != 0 || !ok {
		t.Errorf("after a reset: held %d, allowed %v", held, ok)
	}
}

// memberlist takes a member that is out of reach for failed, and not itself.
func TestTransportNeverDials(t *testing.T) {
	tr := newTransport(NewInstanceID(), &registry{}, func(...string) {})
	to := memberlist.Address{Addr: "127.0.0.1:1", Name: NewInstanceID()}
	_, packet := tr.WriteToAddress([]byte{msgPing}, to)
	_, nameless := tr.WriteTo([]byte{msgPing}, to.Addr)
	_, stream := tr.DialAddressTimeout(to, time.Second)
	_, anonymous := tr.DialTimeout(to.Addr, time.Second)
	for _, err := range []error{packet, nameless, stream, anonymous} {
		var op *net.OpError
		require.ErrorAs(t, err, &op, "memberlist expects a network error")
		assert.Equal(t, "write", op.Op, "operation of the error %v", err)
		assert.Equal(t, "tcp", op.Net, "network of the error %v", err)
	}
	if _, err := tr.WriteToAddress(make([]byte, maxPacket+1), to); err == nil {
		t.Error("a packet that no peer takes was accepted")
	}
}

func TestLabels(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		id := rapid.StringMatching(`[0-9a-f]{32}`).Draw(t, "id")
		ip := labelIP(id)
		if !validInstance(id) {
			t.Fatalf("the valid instance ID %s was rejected", id)
		}
		if len(ip) != net.IPv6len || !ip.IsPrivate() {
			t.Fatalf("%s has the label %v, want a private IPv6 address", id, ip)
		}
		if _, _, err := net.SplitHostPort(labelAddr(id).String()); err != nil {
			t.Fatal(err)
		}
	})
	for _, bad := range []string{"", "0", strings.Repeat("g", 32), strings.Repeat("A", 32)} {
		if validInstance(bad) {
			t.Errorf("%q is taken for an instance id", bad)
		}
	}
}

// Shutdown acknowledges the pings that memberlist waits for, and refuses new ones.
func TestShutdownEndsProbes(t *testing.T) {
	tr := newTransport(NewInstanceID(), &registry{}, func(...string) {})
	to := memberlist.Address{Name: NewInstanceID()}
	ping := func(seq uint32) []byte {
		return encodeMessage(t, msgPing, map[string]any{"SeqNo": seq, "Node": to.Name})
	}
	suspicious := append([]byte{msgChecksum, 0, 0, 0, 0, msgCompound, 2, 0, byte(len(ping(107))), 0, 1}, append(ping(107), msgSuspect)...)
	for _, packet := range [][]byte{ping(101), ping(102), suspicious, {msgUser, 1}} {
		if _, err := tr.WriteToAddress(packet, to); errors.Is(err, errStopped) {
			t.Errorf("%x was refused", packet)
		}
	}
	done := make(chan error)
	go func() { done <- tr.Shutdown() }()
	acks := map[string]bool{}
	for range recentPings {
		acks[string((<-tr.PacketCh()).Buf)] = true
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	for _, seq := range []uint32{101, 102, 107} {
		if !acks[string(encodeMessage(t, msgAck, map[string]any{"SeqNo": seq}))] {
			t.Errorf("ping %d was not acknowledged", seq)
		}
	}
	if _, err := tr.WriteToAddress(ping(108), to); !errors.Is(err, errStopped) {
		t.Errorf("a ping after the shutdown: %v", err)
	}
	tr.deliver(to.Name, ping(9)) // must not block
}

func TestSummarizedJobsGiveTheSameSummaries(t *testing.T) {
	for _, n := range []int{0, 3, maxSummaries, maxSummaries + 1, 2 * maxSummaries} {
		for _, odd := range []string{"a", "\x00", "z\n"} {
			all, some := map[string]bool{odd: true}, map[string]bool{}
			for i := range n {
				all[fmt.Sprint("job", i)] = true
			}
			for _, name := range Summarized(slices.Collect(maps.Keys(all))) {
				some[name] = true
			}
			want, cut := capSummaries(all)
			got, truncated := capSummaries(some)
			assert.Equal(t, want, got, "summaries of %d jobs and %q", n, odd)
			assert.Equal(t, cut, truncated, "whether %d jobs and %q are truncated", n, odd)
			assert.LessOrEqual(t, len(some), maxSummaries+1, "jobs selected from %d jobs and %q", n, odd)
		}
	}
}
