package report

import (
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// startNtfy runs a real ntfy server on which anyone may read, and only the token may publish.
func startNtfy(t *testing.T) (base, token string) {
	t.Helper()
	program, err := exec.LookPath("ntfy")
	if err != nil {
		testutil.Missing(t, "the ntfy server")
	}
	dir, address := t.TempDir(), net.JoinHostPort("127.0.0.1", strconv.Itoa(testutil.FreePorts(t, 1)[0]))
	config := filepath.Join(dir, "server.yml")
	settings := "listen-http: " + address + "\nauth-file: " + filepath.Join(dir, "users.db") +
		"\nauth-default-access: read-only\nvisitor-request-limit-burst: 1000\n"
	if err := os.WriteFile(config, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Env = []string{"NTFY_CONFIG_FILE=" + config, "NTFY_PASSWORD=hunter2"}
		return cmd
	}
	server := command("serve")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	testutil.Await(t, "ntfy answers", func() bool { return get("http://"+address+"/v1/health") != "" })
	var out []byte
	for _, args := range [][]string{{"user", "add", "--role=admin", "cron"}, {"token", "add", "cron"}} {
		if out, err = command(args...).CombinedOutput(); err != nil {
			t.Fatalf("ntfy %v: %v: %s", args, err, out)
		}
	}
	return "http://" + address, string(regexp.MustCompile(`tk_\w+`).Find(out))
}

// get returns the body of a response; "" after an error.
func get(url string) string {
	resp, err := (&http.Client{Transport: newTransport(new(Config)), Timeout: waitLimit}).Get(url)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	return string(body)
}

// A real server publishes each report with its title and text, for any form of the URL and any output.
func TestRealNtfy(t *testing.T) {
	base, token := startNtfy(t)
	b := newFixture(t, Config{})
	for i, test := range []struct{ suffix, output string }{
		{"", "ü\n"}, {"/", ""}, {"//", "x"}, {"/?x=y", "x"},
		{"", strings.Repeat("a", 100_000)}, {"", strings.Repeat("😀", 3000)}, {"", strings.Repeat("\"\n\x00\xff\u2028", 3000)},
	} {
		topic := base + "/topic" + strconv.Itoa(i)
		r := failed("bäckup")
		r.Stdout.Text = test.output
		b.send(&Hooks{Ntfy: &Ntfy{URL: Secret{Value: topic + test.suffix}, Token: Secret{Value: token}}}, r)
		b.wantNoFailure(t)
		var published string
		testutil.Await(t, "a message in "+topic, func() bool {
			published = get(topic + "/json?poll=1")
			return published != ""
		})
		m := decode[ntfyPost](t, published)
		where := topic + test.suffix
		assert.Equal(t, "Job bäckup failed", m.Title, "title in %s", where)
		assert.Equal(t, ntfyHigh, m.Priority, "priority in %s", where)
		assert.Regexp(t, `^The job failed: `, m.Message, "message in %s", where)
		assert.Regexp(t, `err ü$`, m.Message, "message in %s", where)
	}
	b.send(&Hooks{Ntfy: &Ntfy{URL: Secret{Value: base + "/topic"}}}, failed("j"))
	b.wantFailure(t, "403")
}
