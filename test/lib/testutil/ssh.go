package testutil

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// OpenSSH returns a command for one of OpenSSH's programs. Without it the test is skipped, or fails in CI.
func OpenSSH(tb testing.TB, program string, args ...string) *exec.Cmd {
	tb.Helper()
	path := Program(tb, program, "openssh-client")
	return exec.CommandContext(tb.Context(), path, args...)
}

// SSHKey has ssh-keygen make a key with a comment, and returns the file of the private key. That of the public
// one ends in .pub. Without further options it is an Ed25519 key without a passphrase.
func SSHKey(tb testing.TB, comment string, options ...string) string {
	tb.Helper()
	file := filepath.Join(tb.TempDir(), "key")
	args := append([]string{"-q", "-t", "ed25519", "-N", "", "-C", comment, "-f", file}, options...)
	if out, err := OpenSSH(tb, "ssh-keygen", args...).CombinedOutput(); err != nil {
		tb.Fatalf("ssh-keygen: %v: %s", err, out)
	}
	return file
}

// PublicKeys returns the lines with the public keys for some results of SSHKey.
func PublicKeys(tb testing.TB, keys ...string) string {
	tb.Helper()
	var lines strings.Builder
	for _, key := range keys {
		line, err := os.ReadFile(key + ".pub")
		if err != nil {
			tb.Fatal(err)
		}
		lines.Write(line)
	}
	return lines.String()
}

// SSHAgent starts an ssh-agent with some keys until the test ends, and returns its socket.
func SSHAgent(tb testing.TB, key string, more ...string) string {
	tb.Helper()
	dir, err := os.MkdirTemp("", "y2") // tb.TempDir can be too long for a socket path
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "s")
	agent := OpenSSH(tb, "ssh-agent", "-D", "-a", socket)
	out, err := agent.StdoutPipe()
	if err == nil {
		err = agent.Start()
	}
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = agent.Wait() })                          // the end of the test's context kills it
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil { // it prints the socket once it listens
		tb.Fatal(err)
	}
	add := OpenSSH(tb, "ssh-add", append([]string{key}, more...)...)
	add.Env = []string{"SSH_AUTH_SOCK=" + socket}
	if out, err := add.CombinedOutput(); err != nil {
		tb.Fatalf("ssh-add: %v: %s", err, out)
	}
	return socket
}
