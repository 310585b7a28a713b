package report

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/smtptest"
)

// longOutput has 500 kB, and more than twice as much when it is encoded for a server.
var longOutput = "first\n" + strings.Repeat("счёт.pdf\n", 40_000) + "last\n"

func assertShortened(t *testing.T, body string) {
	t.Helper()
	assert.Regexp(t, `(?s)^\[This mail is shortened.*\nfirst\r?\n.* bytes left out .*\nlast\s*$`, body, "body")
}

func TestLongMailIsShortenedForAServer(t *testing.T) {
	withoutSendmail(t)
	const limit = 300_000
	for name, c := range map[string]struct {
		announced string
		atLeast   int
	}{
		"the limit is announced":         {strconv.Itoa(limit), limit * 9 / 10},
		"the limit is not announced":     {"", shortMailBytes},
		"0 is announced":                 {"0", shortMailBytes},
		"a higher limit is announced":    {strconv.Itoa(2 * limit), shortMailBytes},
		"the announcement is not a size": {"large", shortMailBytes},
	} {
		t.Run(name, func(t *testing.T) {
			s := &smtptest.Server{MaxSize: limit, Size: c.announced}
			b := newFixture(t, Config{})
			b.send(&Hooks{CronMail: &CronMail{Server: mailTo(s.Start(t))}}, cronReport(longOutput))
			assert.Zero(t, b.Failed(), "undelivered reports")
			mails := s.Mails()
			require.Len(t, mails, 1, "mails")
			assert.Greater(t, len(mails[0].Data), c.atLeast, "bytes of the mail")
			_, _, body := readMail(t, mails[0].Data)
			assertShortened(t, body)
		})
	}
}

func TestMailWithinTheAnnouncedSizeIsWhole(t *testing.T) {
	withoutSendmail(t)
	s := &smtptest.Server{Size: "2000000"}
	b := newFixture(t, Config{})
	b.send(&Hooks{CronMail: &CronMail{Server: mailTo(s.Start(t))}}, cronReport(longOutput))
	require.Len(t, s.Mails(), 1, "mails")
	_, _, body := readMail(t, s.Mails()[0].Data)
	assert.Equal(t, strings.Count(longOutput, "\n"), strings.Count(body, "\n"), "lines")
}

func TestLongMailThatMayHaveArrivedIsNotRepeated(t *testing.T) {
	withoutSendmail(t)
	s := &smtptest.Server{RefuseOnce: map[string]string{".": "not a reply"}}
	b := newFixture(t, Config{})
	b.send(&Hooks{CronMail: &CronMail{Server: mailTo(s.Start(t))}}, cronReport(longOutput))
	assert.Empty(t, s.Mails(), "further mails")
}

func TestLongMailIsShortenedForSendmail(t *testing.T) {
	record := fakeSendmail(t, "0")
	script := "#!/bin/sh\ncat >" + record + "\n[ $(wc -c <" + record + ") -lt 100000 ] || exit 75\n"
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(record), "sendmail"), []byte(script), 0o700))
	b := newFixture(t, Config{})
	mail := &CronMail{To: []string{"root"}, ContentType: "text/csv", TransferEncoding: "base64"}
	b.send(&Hooks{CronMail: mail}, cronReport(base64.StdEncoding.EncodeToString([]byte(longOutput))))
	assert.Zero(t, b.Failed(), "undelivered reports")
	message, err := os.ReadFile(record)
	require.NoError(t, err)
	header, _, body := readMail(t, string(message))
	assert.Equal(t, "text/plain; charset=UTF-8", header.Get("Content-Type"), "content type")
	assert.Equal(t, "8bit", header.Get("Content-Transfer-Encoding"), "transfer encoding")
	assertShortened(t, body)
}
