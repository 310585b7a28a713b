package report

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// maxReplies bounds what a mail server may send in one session, in bytes.
const maxReplies = 1 << 20

var (
	errReplies     = fmt.Errorf("the server sent more than %d KiB", maxReplies>>10)
	errUnconfirmed = errors.New("the server may have accepted the message, but did not confirm it")
)

// mailSession is a connection to a mail server.
type mailSession struct {
	*smtp.Client
	conn *mailConn
	end  time.Duration // how long the server may take to accept the whole message
}

// data transmits the message after its recipients.
func (s *mailSession) data(msg *gomail.Msg) error {
	w, err := s.Data()
	if err != nil {
		return err
	}
	if _, err := msg.WriteTo(w); err != nil {
		return err
	}
	s.conn.limit = s.end
	if err = w.Close(); err != nil && replyCode(err) == 0 {
		return fmt.Errorf("%w: %w", errUnconfirmed, err)
	}
	return err
}

// mailConn gives each read and each write its own time limit: a slow server is fine as long
// as it responds.
type mailConn struct {
	net.Conn
	limit time.Duration
	left  int // bytes that the server may still send
}

func (c *mailConn) Read(p []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(c.limit)); err != nil {
		return 0, err
	}
	n, err := c.Conn.Read(p)
	if c.left -= n; c.left < 0 {
		return 0, errReplies
	}
	return n, err
}

func (c *mailConn) Write(p []byte) (int, error) {
	if err := c.SetWriteDeadline(time.Now().Add(c.limit)); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// helloName returns what to send in EHLO: the host name if it is a full one, else the local
// address as a literal. Many servers reject anything else.
func helloName(host string, local net.Addr) string {
	host = strings.TrimSuffix(host, ".")
	_, notAddress := netip.ParseAddr(host)
	invalid := strings.ContainsFunc(host, func(r rune) bool {
		return r != '.' && r != '-' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	})
	if strings.Contains(host, ".") && !strings.HasPrefix(host, "localhost.") && !invalid && notAddress != nil {
		return host
	}
	at, _ := netip.ParseAddrPort(local.String())
	ip := at.Addr().Unmap().WithZone("")
	if ip.Is6() {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}
