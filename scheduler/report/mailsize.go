package report

import (
	"errors"
	"io"
	"strconv"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// shortMailBytes is how much of its text is sent again after a long mail was refused. Every server accepts that much.
const shortMailBytes = 32 << 10

// shortenedNote begins a mail whose middle is missing.
const shortenedNote = "[This mail is shortened, because the mail server does not accept all of it.]\n\n"

// shortenMail removes the middle of a text of more than limit bytes, and says so in the first line.
func shortenMail(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return shortenedNote + shorten(text, limit)
}

// limitBody puts at most limit bytes of the body into the message.
func (t *mailTransfer) limitBody(limit int) {
	kind := gomail.TypeTextPlain
	if t.HTML {
		kind = gomail.TypeTextHTML
	}
	t.kept = min(limit, len(t.body))
	t.msg.SetBodyString(kind, shortenMail(t.body, limit))
}

// announcedSize returns the size of the largest message that a server accepts, or 0 if it is unknown (RFC 1870).
func announcedSize(s *smtp.Client) int64 {
	_, text := s.Extension("SIZE")
	size, _ := strconv.ParseInt(text, 10, 64) // 0 if the server gives no number
	return size
}

// fitInto shortens the body until the encoded message has at most size bytes. A size of 0 is no limit.
func (t *mailTransfer) fitInto(size int64) {
	for size > 0 && t.kept > 0 {
		encoded, err := t.msg.WriteTo(io.Discard)
		if err != nil || encoded <= size { // The transmission reports the error.
			return
		}
		// The margin is for the headers, including those that the server adds.
		t.limitBody(int(int64(t.kept) * size / encoded * 95 / 100))
	}
}

// isRefusedMessage reports whether a server has accepted a recipient, but certainly not the message, and a later attempt
// would not help. Servers refuse a long message with various codes, or close the connection while it arrives.
func isRefusedMessage(err error) bool {
	_, isTemporary := errors.AsType[*temporary](mailError(err))
	return errors.Is(err, errMessage) && !errors.Is(err, errUnconfirmed) && !isTemporary
}
