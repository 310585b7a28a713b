package e2e

import (
	"fmt"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/smtptest"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// failing is a job that fails once, when the agent starts, and reports that.
func failing(name, reporter string) testcluster.Job {
	return testcluster.Job{Name: name, Schedule: "@reboot", Command: "exit 3", More: "onFailure:\n  report:\n    " + reporter + "\n"}
}

// awaitReport waits for the single log line about a job's undelivered report, and checks its text.
func (a *alone) awaitReport(job, reporter string, says ...string) {
	a.t.Helper()
	line := regexp.MustCompile(`a report was not delivered: job=` + job + ` .*reporter=` + reporter + ` .*`)
	testcluster.EventuallyWithin(a.t, time.Minute, "the failure of "+job+"'s report", func() error {
		lines := line.FindAllString(a.Log(), -1)
		if len(lines) != 1 {
			return fmt.Errorf("logged %d times", len(lines))
		}
		for _, want := range says {
			if !strings.Contains(lines[0], want) {
				a.t.Errorf("%s: no %q in %s", job, want, lines[0])
			}
		}
		return nil
	})
}

// Mails that cannot be delivered safely are not sent, the log says why, and no job waits for
// a mail server.
func TestMailsOfJobs(t *testing.T) {
	testutil.Long(t, "it counts the firings of real seconds")
	t.Parallel()
	selfSigned := httptest.NewTLSServer(nil)
	defer selfSigned.Close()
	users := map[string]string{"u": "hunter2-visible"}
	encrypted := &smtptest.Server{TLS: selfSigned.TLS, Auth: "PLAIN LOGIN", Users: users}
	plain := &smtptest.Server{Auth: "PLAIN LOGIN", Users: users}
	silent := &smtptest.Server{Silent: true}
	mail := func(port int, more string) string {
		return fmt.Sprintf("mail: {from: cron@example.com, to: ops@example.com, smtpHost: 127.0.0.1, smtpPort: %d%s}", port, more)
	}
	const login = ", username: u, password: {value: hunter2-visible}"
	encryptedPort, plainPort, silentPort := encrypted.Start(t), plain.Start(t), silent.Start(t)
	a := newAlone(t, testcluster.Options{Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{
			failing("self-signed-refused", mail(encryptedPort, ", starttls: true")),
			failing("self-signed-allowed", mail(encryptedPort, ", starttls: true, validate_certs: false"+login)),
			failing("not-offered", mail(plainPort, ", starttls: true"+login)),
			failing("login-in-the-clear", mail(plainPort, login)),
			failing("plain-relay", mail(plainPort, "")),
			failing("silent", mail(silentPort, "")),
			failing("refused", mail(testcluster.FreePorts(t, 1)[0], "")),
			failing("wrong-password", mail(encryptedPort, ", starttls: true, validate_certs: false, username: u, password: {value: hunter3-visible}")),
			{Name: "tick", Command: j.Write(), More: catchUp},
		}
	}})
	a.begin()
	from := testcluster.NextSecond()
	a.awaitReport("self-signed-refused", "mail", "certificate")
	a.awaitReport("not-offered", "mail", "STARTTLS")
	a.awaitReport("login-in-the-clear", "mail", "not encrypted")
	a.awaitReport("refused", "mail", "connection refused", "attempts=3")
	a.awaitReport("wrong-password", "mail", "535")
	testcluster.Eventually(t, "the firings meanwhile", ranEach(a.cluster, "tick", from, int(time.Since(from).Seconds())+1, 1))
	testutil.Await(t, "the mails", func() bool { return len(encrypted.Mails()) > 0 && len(plain.Mails()) > 0 })

	secure := encrypted.Mails()
	require.Len(t, secure, 1, "mails to the server with TLS")
	assert.True(t, secure[0].TLS, "the mail should arrive over TLS")
	assert.Equal(t, "u", secure[0].User, "authenticated user")
	assert.Contains(t, secure[0].Data, "Subject: Job self-signed-allowed failed", "mail over TLS")
	if mails := plain.Mails(); len(mails) != 1 || !strings.Contains(mails[0].Data, "Subject: Job plain-relay failed") {
		t.Errorf("in the clear came %+v", mails)
	}
	for _, line := range slices.Concat(encrypted.Commands(), plain.Commands()) {
		if strings.Contains(line, "AUTH") && !strings.HasPrefix(line, "TLS ") {
			t.Errorf("a login in the clear: %s", line)
		}
	}
	if strings.Contains(a.Log(), "job=silent hook") {
		t.Error("the mail to the silent server failed too early")
	}
	a.Kill() // a graceful stop would wait for the silent server
	for _, s := range []*smtptest.Server{encrypted, plain, silent} {
		s.AwaitClosed(t)
	}
	if strings.Contains(a.Log(), "-visible") {
		t.Error("a password is in the log")
	}
}
