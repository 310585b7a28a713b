// Package smtptest provides an SMTP server for tests. A [Server] records each message that it accepts as a
// [Mail].
package smtptest

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Server accepts and records mail. Set its exported fields before Start.
type Server struct {
	Host     string            // address to listen on; "" is 127.0.0.1
	TLS      *tls.Config       // enables STARTTLS, or implicit TLS
	Implicit bool              // use implicit TLS
	Auth     string            // mechanisms offered, "" for none
	Users    map[string]string // password by user
	Silent   bool              // never greets
	Delay    time.Duration     // before each reply
	MaxSize  int               // longer messages are refused; 0 is no limit
	Size     string            // the limit to announce with SIZE, "" for none

	// Refuse and RefuseOnce map command prefixes, such as "RCPT" or "RCPT TO:<a@example.com>", to
	// replies. "CONNECT" is the greeting and "." the end of a message. An entry of RefuseOnce is used
	// once. A reply with code 421 closes the connection.
	Refuse, RefuseOnce map[string]string

	listener net.Listener
	wg       sync.WaitGroup

	mu    sync.Mutex // guards what follows, and RefuseOnce
	conns map[net.Conn]bool
	lines []string // received, with "TLS " in front once it is encrypted
	mails []Mail
}

// Mail is an accepted message.
type Mail struct {
	From string   // envelope sender
	To   []string // envelope recipients, in order
	Data string   // header and body
	User string   // authenticated user, or ""
	TLS  bool     // the connection was encrypted
}

// awaitLimit is how long AwaitClosed waits.
const awaitLimit = 30 * time.Second

// Start listens on the loopback interface until the test has ended, and returns the
// port.
func (s *Server) Start(t testing.TB) int {
	t.Helper()
	var err error
	if s.listener, err = net.Listen("tcp", net.JoinHostPort(cmp.Or(s.Host, "127.0.0.1"), "0")); err != nil {
		t.Fatal(err)
	}
	s.conns = make(map[net.Conn]bool)
	s.wg.Go(s.accept)
	t.Cleanup(func() {
		s.listener.Close()
		s.mu.Lock()
		for c := range s.conns {
			c.Close()
		}
		s.mu.Unlock()
		s.wg.Wait()
	})
	return s.listener.Addr().(*net.TCPAddr).Port
}

// Dial returns a connection in memory, for tests in fake time. It needs no Start. The session lasts
// until the connection is closed.
func (s *Server) Dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		s.serve(server)
	}()
	return client, nil
}

func (s *Server) accept() {
	for {
		conn, err := s.listener.Accept()
		if err != nil {
			return
		}
		s.mu.Lock()
		s.conns[conn] = true
		s.mu.Unlock()
		s.wg.Go(func() {
			defer func() {
				conn.Close()
				s.mu.Lock()
				delete(s.conns, conn)
				s.mu.Unlock()
			}()
			s.serve(conn)
		})
	}
}

// Mails returns the messages accepted so far.
func (s *Server) Mails() []Mail {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]Mail(nil), s.mails...)
}

// Commands returns the lines that clients have sent, with "TLS " in front of those that
// were encrypted.
func (s *Server) Commands() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]string(nil), s.lines...)
}

// AwaitClosed waits until no client is connected.
func (s *Server) AwaitClosed(t testing.TB) {
	t.Helper()
	testutil.Within(awaitLimit, testutil.Every(time.Millisecond)).Eventually(t, "all clients disconnect", func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if open := len(s.conns); open > 0 {
			return fmt.Errorf("%d connections are still open", open)
		}
		return nil
	})
}

// session is one connection.
type session struct {
	delay time.Duration
	conn  net.Conn
	in    *bufio.Reader
	tls   bool
	mail  Mail
}

func (x *session) reply(format string, args ...any) {
	<-time.After(x.delay) // simulate a busy server
	fmt.Fprintf(x.conn, format+"\r\n", args...)
}

// refuse sends the reply that is configured for a command, if there is one. It returns
// whether there was, and whether the connection stays open.
func (s *Server) refuse(x *session, command string) (refused, open bool) {
	s.mu.Lock()
	reply := ""
	for _, replies := range []map[string]string{s.Refuse, s.RefuseOnce} {
		for beginning, r := range replies {
			if strings.HasPrefix(command, beginning) {
				reply = r
				delete(s.RefuseOnce, beginning)
			}
		}
	}
	s.mu.Unlock()
	if reply == "" {
		return false, true
	}
	x.reply("%s", reply)
	return true, !strings.HasPrefix(reply, "421")
}

func (s *Server) serve(conn net.Conn) {
	x := &session{delay: s.Delay, conn: conn, in: bufio.NewReader(conn)}
	if s.Silent {
		_, _ = x.in.ReadByte() // until the client disconnects
		return
	}
	if s.Implicit && !x.encrypt(s.TLS) {
		return
	}
	if refused, _ := s.refuse(x, "CONNECT"); refused {
		return
	}
	x.reply("220 test ESMTP")
	for {
		line, err := x.in.ReadString('\n')
		if err != nil {
			return
		}
		line = strings.TrimRight(line, "\r\n")
		s.mu.Lock()
		mark := ""
		if x.tls {
			mark = "TLS "
		}
		s.lines = append(s.lines, mark+line)
		s.mu.Unlock()
		if !s.command(x, line) {
			return
		}
	}
}

func (x *session) encrypt(config *tls.Config) bool {
	c := tls.Server(x.conn, config)
	if c.Handshake() != nil {
		return false
	}
	x.conn, x.in, x.tls = c, bufio.NewReader(c), true
	return true
}

func (s *Server) command(x *session, line string) bool {
	verb, rest, _ := strings.Cut(line, " ")
	verb = strings.ToUpper(verb)
	if refused, open := s.refuse(x, line); refused {
		return open
	}
	switch verb {
	case "EHLO":
		x.reply("250-test")
		if s.TLS != nil && !x.tls {
			x.reply("250-STARTTLS")
		}
		if s.Auth != "" {
			x.reply("250-AUTH %s", s.Auth)
		}
		if s.Size != "" {
			x.reply("250-SIZE %s", s.Size)
		}
		x.reply("250 8BITMIME")
	case "STARTTLS":
		x.reply("220 go")
		return x.encrypt(s.TLS)
	case "AUTH":
		s.login(x, rest)
	case "MAIL":
		x.mail.From, x.mail.To = angle(rest), nil
		x.reply("250 ok")
	case "RCPT":
		x.mail.To = append(x.mail.To, angle(rest))
		x.reply("250 ok")
	case "DATA":
		x.reply("354 send")
		var data strings.Builder
		for {
			l, err := x.in.ReadString('\n')
			if err != nil {
				return false
			}
			if l == ".\r\n" {
				break
			}
			data.WriteString(strings.TrimPrefix(l, "."))
		}
		if refused, open := s.refuse(x, "."); refused {
			return open
		}
		if s.MaxSize > 0 && data.Len() > s.MaxSize {
			x.reply("552 5.3.4 too large")
			return true
		}
		x.mail.Data, x.mail.TLS = data.String(), x.tls
		s.mu.Lock()
		s.mails = append(s.mails, x.mail)
		s.mu.Unlock()
		x.reply("250 taken")
	case "QUIT":
		x.reply("221 bye")
		return false
	default:
		x.reply("250 ok")
	}
	return true
}

func (s *Server) login(x *session, rest string) {
	mechanism, initial, _ := strings.Cut(rest, " ")
	ask := func(prompt string) string {
		x.reply("334 %s", base64.StdEncoding.EncodeToString([]byte(prompt)))
		l, _ := x.in.ReadString('\n')
		answer, _ := base64.StdEncoding.DecodeString(strings.TrimSpace(l))
		return string(answer)
	}
	var user, password string
	switch mechanism {
	case "PLAIN":
		decoded, _ := base64.StdEncoding.DecodeString(initial)
		if parts := strings.Split(string(decoded), "\x00"); len(parts) == 3 {
			user, password = parts[1], parts[2]
		}
	case "LOGIN":
		user = ask("Username:")
		password = ask("Password:")
	}
	if want, ok := s.Users[user]; !ok || want != password {
		x.reply("535 5.7.8 bad credentials for %s %s", user, password) // some real servers echo the password
		return
	}
	x.mail.User = user
	x.reply("235 ok")
}

func angle(text string) string {
	_, text, _ = strings.Cut(text, "<")
	text, _, _ = strings.Cut(text, ">")
	return text
}
