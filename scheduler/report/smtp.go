package report

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/textproto"
	"os"
	"slices"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

const (
	mailTimeout     = 30 * time.Minute // of one attempt
	mailDialTimeout = 30 * time.Second
	maxReplies      = 1 << 20 // bytes that a server may send in one session
)

var (
	errNoSTARTTLS  = errors.New("the server does not offer STARTTLS")
	errReplies     = fmt.Errorf("the server sent more than %d KiB", maxReplies>>10)
	errMessage     = errors.New("message") // marks the errors after the server has accepted a recipient
	errUnconfirmed = errors.New("the server may have accepted the message, but did not confirm it")
	errPlainLogin  = errors.New("the connection is not encrypted, so the password was not sent; set tls or starttls, or remove username")
	errNoLogin     = errors.New("the server offers no supported authentication mechanism (SCRAM-SHA-256, SCRAM-SHA-1, CRAM-MD5, PLAIN, LOGIN)")
)

// mailTransfer delivers one message, over all attempts.
type mailTransfer struct {
	*Mail
	reporter *Reporter
	job      string // for the log
	msg      *gomail.Msg
	body     string // the whole text; msg may contain less
	kept     int    // bytes of body that msg contains
	from     string
	password string // "" sends without login
	reached  func() // called when the server has accepted the message for a recipient

	conn    *mailConn // of the current session
	to      []string  // recipients that have neither received the message nor been refused
	refused error     // the permanent refusals so far
}

// send makes one attempt to deliver the message to the remaining recipients.
func (t *mailTransfer) send(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, mailTimeout)
	defer cancel()
	err := t.session(ctx)
	if isRefusedMessage(err) && t.kept > shortMailBytes && ctx.Err() == nil {
		t.reporter.cfg.Logger.Warn("a long mail was refused: sending a short one", "job", t.job, "server", t.address())
		t.limitBody(shortMailBytes)
		err = t.session(ctx)
	}
	if err != nil && ctx.Err() != nil { // err only says that the connection was closed
		err = ctx.Err()
	}
	return "the server accepted the mail", joinErrors(t.refused, mailError(err))
}

// session connects, and sends as much of the message as the server has announced that it accepts.
func (t *mailTransfer) session(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // closes all connections
	s, err := t.connect(ctx)
	if err != nil {
		return err
	}
	t.fitInto(announcedSize(s))
	return t.transact(s)
}

// transact sends the message. If the server refuses one recipient, the other recipients still get the message.
func (t *mailTransfer) transact(s *smtp.Client) error {
	if err := s.Mail(t.from); err != nil {
		return fmt.Errorf("sender %s: %w", t.from, err)
	}
	var accepted, deferred []string
	var deferral error
	for i, to := range t.to {
		err := s.Rcpt(to)
		switch code := replyCode(err); {
		case err == nil:
			accepted = append(accepted, to)
		case code == 0: // the connection is lost
			t.to = append(append(accepted, deferred...), t.to[i:]...)
			return err
		case code < 500:
			deferred = append(deferred, to)
			deferral = joinErrors(deferral, fmt.Errorf("not delivered to %s: %w", to, err))
		default:
			t.refused = joinErrors(t.refused, fmt.Errorf("not delivered to %s: %w", to, err))
		}
	}
	t.to = append(accepted, deferred...)
	if len(accepted) > 0 {
		if err := t.data(s); err != nil {
			return fmt.Errorf("%w: %w", errMessage, err)
		}
		t.to = deferred
		t.reached()
	}
	_ = s.Quit() // the server has already taken the message
	return deferral
}

// data transmits the message after its recipients.
func (t *mailTransfer) data(s *smtp.Client) error {
	w, err := s.Data()
	if err != nil {
		return err
	}
	if _, err := t.msg.WriteTo(w); err != nil {
		return err
	}
	t.conn.limit = t.reporter.limits.mailEnd
	if err = w.Close(); err != nil && replyCode(err) == 0 {
		return fmt.Errorf("%w: %w", errUnconfirmed, err)
	}
	return err
}

// connect returns a session that is ready for the message. After a rejected login it tries
// the next mechanism, on a new connection, because many servers close the old one.
func (t *mailTransfer) connect(ctx context.Context) (*smtp.Client, error) {
	auth := &login{username: t.Username, password: t.password, tried: make(map[string]bool)}
	var rejection error
	for {
		s, err := t.open(ctx, !t.TLS)
		if err != nil || t.password == "" {
			return s, err
		}
		switch err = s.Auth(auth); {
		case err == nil:
			return s, nil
		case errors.Is(err, errNoLogin) && rejection != nil:
			return nil, rejection
		case replyCode(err) == 0:
			return nil, err
		}
		rejection = fmt.Errorf("login: %w", err)
	}
}

// open connects, and upgrades the connection by STARTTLS if that is wanted and offered.
// ctx closes the connection when it ends.
func (t *mailTransfer) open(ctx context.Context, upgrade bool) (*smtp.Client, error) {
	tcp, err := t.reporter.dialMail(ctx, "tcp", t.address())
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { tcp.Close() })
	t.conn = &mailConn{Conn: tcp, limit: t.reporter.limits.mailStep, left: maxReplies}
	var conn net.Conn = t.conn
	if t.TLS {
		conn = tls.Client(conn, t.tlsConfig())
	}
	s, err := smtp.NewClient(conn, t.host())
	if err != nil {
		return nil, fmt.Errorf("greeting: %w", withAuthorityHint(err))
	}
	name, _ := os.Hostname()
	if err := s.Hello(helloName(name, tcp.LocalAddr())); err != nil {
		return nil, err
	}
	switch offered, _ := s.Extension("STARTTLS"); {
	case upgrade && !offered && t.StartTLS:
		return nil, errNoSTARTTLS
	case !upgrade || !offered:
		return s, nil
	}
	if err = s.StartTLS(t.tlsConfig()); err == nil {
		return s, nil
	}
	if !t.verify() && !t.StartTLS && t.password == "" {
		return t.open(ctx, false) // encryption was optional
	}
	return nil, fmt.Errorf("STARTTLS: %w", withAuthorityHint(err))
}

// verify reports whether the server's certificate is checked. Without a login, a
// connection that may also stay unencrypted gains nothing from the check, so it is made
// only if the configuration asks for it.
func (t *mailTransfer) verify() bool {
	requiresEncryption := t.TLS || t.StartTLS || t.password != ""
	return t.ValidateCerts && (requiresEncryption || t.ValidateAlways)
}

func (t *mailTransfer) tlsConfig() *tls.Config {
	return &tls.Config{
		ServerName:         t.host(),
		RootCAs:            t.reporter.cfg.RootCAs,
		InsecureSkipVerify: !t.verify(), //nolint:gosec // see verify
		MinVersion:         tls.VersionTLS12,
	}
}

// mailError marks errors after which a later attempt may succeed and cannot deliver the
// message twice.
func mailError(err error) error {
	switch code := replyCode(err); {
	case code >= 500, errors.Is(err, errUnconfirmed):
	case code >= 400:
		return &temporary{err: err, greylisted: true}
	case errors.Is(err, io.EOF), isConnectionFailure(err):
		return &temporary{err: err}
	}
	return err
}

// isConnectionFailure reports whether connecting has failed, or reading has failed for a reason other than a timeout.
func isConnectionFailure(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	if !ok {
		return false
	}
	return op.Op == "dial" || op.Op == "read" && !op.Timeout()
}

// replyCode returns the SMTP reply code in err, or 0 if err is not a reply from the server.
func replyCode(err error) int {
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		return reply.Code
	}
	return 0
}

// joinErrors joins two errors, each of which may be nil, in one line.
func joinErrors(a, b error) error {
	if a == nil || b == nil {
		return errors.Join(a, b)
	}
	return fmt.Errorf("%w; %w", a, b)
}

// login uses the best mechanism that the server offers and that was not tried before, on
// encrypted connections only.
type login struct {
	username, password string
	tried              map[string]bool
	smtp.Auth          // the current mechanism
}

// Start selects the mechanism.
func (l *login) Start(server *smtp.ServerInfo) (string, []byte, error) {
	if !server.TLS {
		return "", nil, errPlainLogin
	}
	for _, mechanism := range []struct {
		name string
		auth smtp.Auth
	}{
		{"SCRAM-SHA-256", smtp.ScramSHA256Auth(l.username, l.password)},
		{"SCRAM-SHA-1", smtp.ScramSHA1Auth(l.username, l.password)},
		{"CRAM-MD5", smtp.CRAMMD5Auth(l.username, l.password)},
		{"PLAIN", smtp.PlainAuth("", l.username, l.password, server.Name, false)},
		{"LOGIN", smtp.LoginAuth(l.username, l.password, server.Name, false)},
	} {
		offered := slices.ContainsFunc(server.Auth, func(name string) bool { return strings.EqualFold(name, mechanism.name) })
		if offered && !l.tried[mechanism.name] {
			l.tried[mechanism.name] = true
			l.Auth = mechanism.auth
			return l.Auth.Start(server)
		}
	}
	return "", nil, errNoLogin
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
	c.left -= n
	if c.left < 0 {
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

// helloName returns what to send in EHLO: the host name if it is fully qualified, otherwise the local address as a
// literal. Many servers reject anything else.
func helloName(host string, local net.Addr) string {
	const hostNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-"
	host = strings.TrimSuffix(host, ".")
	_, notAddress := netip.ParseAddr(host)
	invalid := strings.ContainsFunc(host, func(r rune) bool {
		return !strings.ContainsRune(hostNameCharacters, r)
	})
	isQualified := strings.Contains(host, ".") && !strings.HasPrefix(host, "localhost.")
	if isQualified && !invalid && notAddress != nil {
		return host
	}
	at, _ := netip.ParseAddrPort(local.String())
	ip := at.Addr().Unmap().WithZone("")
	if ip.Is6() {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}
