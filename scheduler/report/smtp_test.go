package report

import (
	"crypto/tls"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/smtptest"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// count returns how many of the lines begin with a text.
func count(lines []string, beginning string) (n int) {
	for _, line := range lines {
		if strings.HasPrefix(strings.TrimPrefix(line, "TLS "), beginning) {
			n++
		}
	}
	return n
}

func TestOneRefusedRecipientDoesNotStopTheOthers(t *testing.T) {
	const night = "RCPT TO:<night@example.com>"
	for name, c := range map[string]struct {
		server *smtptest.Server
		want   []string // of the log; nil: delivered
		got    [][]string
	}{
		"refused": {&smtptest.Server{Refuse: map[string]string{night: "550 5.1.1 nobody here"}},
			[]string{"not delivered to <night@example.com>: 550", "5.1.1 nobody here"}, [][]string{{"ops@example.com"}}},
		"deferred once": {&smtptest.Server{RefuseOnce: map[string]string{night: "450 4.2.0 greylisted"}},
			nil, [][]string{{"ops@example.com"}, {"night@example.com"}}},
		"deferred for ever": {&smtptest.Server{Refuse: map[string]string{night: "452 4.2.2 mailbox full"}},
			[]string{"not delivered to <night@example.com>: 452", "attempts=3"}, [][]string{{"ops@example.com"}}},
		"refused and deferred": {&smtptest.Server{Refuse: map[string]string{night: "550 no"}, RefuseOnce: map[string]string{"RCPT TO:<ops": "451 later"}},
			[]string{"<night@example.com>: 550"}, [][]string{{"ops@example.com"}}},
		"connection closed between them": {&smtptest.Server{RefuseOnce: map[string]string{night: "421 4.3.2 shutting down"}},
			nil, [][]string{{"ops@example.com", "night@example.com"}}},
	} {
		t.Run(name, func(t *testing.T) {
			port := c.server.Start(t)
			b := newFixture(t, Config{})
			b.send(&Hooks{Mail: mailTo(port)}, failed("j"))
			if c.want == nil {
				b.wantNoFailure(t)
			} else {
				b.wantFailure(t, c.want...)
			}
			var got [][]string
			for _, m := range c.server.Mails() {
				got = append(got, m.To)
			}
			if !slices.EqualFunc(got, c.got, slices.Equal) {
				t.Errorf("delivered to %v, want %v", got, c.got)
			}
			c.server.AwaitClosed(t)
		})
	}
}

// For every command, a 4xx reply is retried and a 5xx reply is not.
func TestRepliesThatRefuse(t *testing.T) {
	ca := newAuthority(t)
	for _, stage := range []string{"CONNECT", "EHLO", "STARTTLS", "AUTH", "MAIL", "RCPT", "DATA", "."} {
		for _, reply := range []string{"421 4.3.2 closing", "451 4.3.0 later", "554 5.0.0 never"} {
			t.Run(stage+" "+reply[:3], func(t *testing.T) {
				replies := map[string]string{stage: reply}
				if stage == "EHLO" {
					replies["HELO"] = reply // the client falls back to it
				}
				s := &smtptest.Server{TLS: ca.server(t), Auth: "PLAIN", Users: map[string]string{"u": "p"}, RefuseOnce: replies}
				port := s.Start(t)
				b := newFixture(t, Config{RootCAs: ca.pool})
				m := mailTo(port)
				m.To, m.StartTLS, m.Username, m.Password = "ops@example.com", true, "u", Secret{Value: "p"}
				b.send(&Hooks{Mail: m}, failed("j"))
				if reply[0] == '4' {
					b.wantNoFailure(t)
				} else {
					b.wantFailure(t, "554", "5.0.0 never")
				}
				if n, want := len(s.Mails()), int('5'-reply[0]); n != want {
					t.Errorf("%d mails, want %d: %q", n, want, s.Commands())
				}
			})
		}
	}
}

func TestNextLoginMechanismAfterARejection(t *testing.T) {
	ca := newAuthority(t)
	for name, c := range map[string]struct {
		refuse map[string]string
		users  map[string]string
		logins int
		want   string
	}{
		"one rejected":        {map[string]string{"AUTH CRAM-MD5": "535 5.7.8 no"}, map[string]string{"u": "p"}, 2, ""},
		"two rejected":        {map[string]string{"AUTH CRAM-MD5": "504 5.5.4 unknown", "AUTH PLAIN": "421 too many errors"}, map[string]string{"u": "p"}, 3, ""},
		"all, wrong password": {map[string]string{"AUTH CRAM-MD5": "535 5.7.8 no"}, map[string]string{"u": "other"}, 3, "bad credentials"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &smtptest.Server{TLS: ca.server(t), Auth: "LOGIN PLAIN CRAM-MD5", Users: c.users, Refuse: c.refuse}
			port := s.Start(t)
			b := newFixture(t, Config{RootCAs: ca.pool})
			m := mailTo(port)
			m.Username, m.Password = "u", Secret{Value: "p"}
			b.send(&Hooks{Mail: m}, failed("j"))
			if c.want == "" {
				b.wantNoFailure(t)
			} else {
				b.wantFailure(t, c.want)
			}
			if n := count(s.Commands(), "AUTH"); n != c.logins {
				t.Errorf("%d logins, want %d: %q", n, c.logins, s.Commands())
			}
		})
	}
}

// Without a login, encryption that the server only offers must not keep a mail back.
func TestOpportunisticEncryption(t *testing.T) {
	ca := newAuthority(t)
	outdated := ca.server(t)
	outdated.MaxVersion = tls.VersionTLS11
	for name, c := range map[string]struct {
		server *smtptest.Server
		always bool
		tls    bool
		want   string
	}{
		"self-signed":           {&smtptest.Server{TLS: ca.server(t)}, false, true, ""},
		"self-signed, verified": {&smtptest.Server{TLS: ca.server(t)}, true, false, "certificate"},
		"refused":               {&smtptest.Server{TLS: ca.server(t), Refuse: map[string]string{"STARTTLS": "454 4.7.0 not available"}}, false, false, ""},
		"outdated version":      {&smtptest.Server{TLS: outdated}, false, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			port := c.server.Start(t)
			b := newFixture(t, Config{})
			m := mailTo(port)
			m.ValidateAlways = c.always
			b.send(&Hooks{Mail: m}, failed("j"))
			if c.want != "" {
				b.wantFailure(t, c.want)
				return
			}
			b.wantNoFailure(t)
			if mails := c.server.Mails(); len(mails) != 1 || mails[0].TLS != c.tls {
				t.Errorf("mails %+v", mails)
			}
		})
	}
}

// The limits hold for each reply, not for the whole session.
func TestSlowMailServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &smtptest.Server{Delay: 100 * time.Millisecond}
		b := newFixture(t, Config{})
		b.dialMail, b.limits.mailStep, b.limits.mailEnd = s.Dial, 500*time.Millisecond, 500*time.Millisecond
		b.send(&Hooks{Mail: mailTo(closedPort)}, failed("j")) // 7 replies
		b.wantNoFailure(t)
		if n := len(s.Mails()); n != 1 {
			t.Errorf("%d mails", n)
		}
	})
}

// A long pause before the next attempt does not hold up other mails to the same server.
func TestDeferredMailsDoNotBlockTheirServer(t *testing.T) {
	s := &smtptest.Server{Refuse: map[string]string{"RCPT TO:<full@": "452 4.2.2 mailbox full"}}
	port := s.Start(t)
	b := newFixture(t, Config{})
	b.limits.mailPauses = [...]time.Duration{time.Hour, time.Hour}
	full := mailTo(port)
	full.To = "full@example.com"
	for range 3 * queueConcurrency {
		b.Report(&Hooks{Mail: full}, failed("j"))
	}
	b.Report(&Hooks{Mail: mailTo(port)}, failed("j"))
	testutil.Await(t, "the mail to another recipient", func() bool { return len(s.Mails()) > 0 })
	if err := b.Stop(t.Context()); err != nil {
		t.Error(err)
	}
	if n := b.Failed(); n != 3*queueConcurrency {
		t.Errorf("%d failures", n)
	}
}

func TestMailAddresses(t *testing.T) {
	s := &smtptest.Server{}
	port := s.Start(t)
	for to, want := range map[string][]string{
		`root, "Doe, Jane, Jr" <j@example.com>,www-data`:    {"root@localhost", "j@example.com", "www-data@localhost"},
		`"Doe, Jane" <jane@example.com>`:                    {"jane@example.com"},
		` a@example.com ,, "Doe, J." <b@example.com>, `:     {"a@example.com", "b@example.com"},
		"Jörg <j@example.com>,\n  Ops Team <o@example.com>": {"j@example.com", "o@example.com"},
	} {
		b := newFixture(t, Config{})
		m := mailTo(port)
		m.To = to
		b.send(&Hooks{Mail: m}, failed("j"))
		b.wantNoFailure(t)
		mails := s.Mails()
		if got := mails[len(mails)-1].To; !slices.Equal(got, want) {
			t.Errorf("%s: to %q, want %q", to, got, want)
		}
	}
	for _, to := range []string{"", " , ", "the admin", "a@example.com b@example.com", "a@example.com,root@"} {
		if got, err := ParseAddresses(to); err == nil {
			t.Errorf("%q: got %v", to, got)
		}
	}
}

func TestMailOverIPv6(t *testing.T) {
	if l, err := net.Listen("tcp", "[::1]:0"); err != nil {
		testutil.Missing(t, "an IPv6 loopback address")
	} else {
		l.Close()
	}
	s := &smtptest.Server{Host: "::1"}
	port := s.Start(t)
	for _, host := range []string{"::1", "[::1]"} {
		b := newFixture(t, Config{})
		m := mailTo(port)
		m.SMTPHost = host
		b.send(&Hooks{Mail: m}, failed("j"))
		b.wantNoFailure(t)
	}
	if n := len(s.Mails()); n != 2 {
		t.Errorf("%d mails", n)
	}
}

func TestHelloName(t *testing.T) {
	v4, v6 := &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 1}, &net.TCPAddr{IP: net.ParseIP("fe80::1"), Zone: "eth0", Port: 1}
	for _, c := range []struct {
		host  string
		local net.Addr
		want  string
	}{
		{"node.example.com", v4, "node.example.com"},
		{"node.example.com.", v4, "node.example.com"},
		{"node", v4, "[192.0.2.1]"},
		{"", v6, "[IPv6:fe80::1]"},
		{"localhost.localdomain", v4, "[192.0.2.1]"},
		{"10.0.0.1", v4, "[192.0.2.1]"},
		{"my_node.example.com", v4, "[192.0.2.1]"},
	} {
		if got := helloName(c.host, c.local); got != c.want {
			t.Errorf("%q: got %s, want %s", c.host, got, c.want)
		}
	}
}

func TestDefaultBodyInHTML(t *testing.T) {
	s := &smtptest.Server{}
	port := s.Start(t)
	b := newFixture(t, Config{})
	m := mailTo(port)
	m.HTML = true
	r := failed("<b>j</b>")
	r.Stdout.Text = "<script>alert('x')</script> & more"
	b.send(&Hooks{Mail: m}, r)
	b.wantNoFailure(t)
	_, subject, body := readMail(t, s.Mails()[0].Data)
	assert.Equal(t, "Job <b>j</b> failed", subject, "subject")
	assert.Regexp(t, `^<pre>The job failed`, body, "body")
	assert.NotContains(t, body, "<script>", "body")
	assert.Contains(t, body, "&lt;script&gt;alert(&#39;x&#39;)&lt;/script&gt; &amp; more", "body")
}
