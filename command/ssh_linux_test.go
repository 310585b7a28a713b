package command

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/sshrelay"
	"github.com/yacron2/yacron2/command/status"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// sshHost is a real sshd, which accepts the ssh in the PATH of this test as the host web1.
type sshHost struct {
	dir string

	mu     sync.Mutex
	logins []net.Conn
}

// startSSHHost starts an sshd for each connection to a free port, as inetd does.
func startSSHHost(t *testing.T) *sshHost {
	sshd, ssh := testutil.Program(t, "/usr/sbin/sshd", "openssh-server"), testutil.Program(t, "ssh", "openssh-client")
	if os.Geteuid() == 0 {
		require.NoError(t, os.MkdirAll("/run/sshd", 0o755)) // The service of the package would create it.
	}
	h := &sshHost{dir: t.TempDir()}
	for _, key := range []string{"host-key", "user-key"} {
		output, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", filepath.Join(h.dir, key)).CombinedOutput()
		require.NoError(t, err, "%s", output)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	hostKey, err := os.ReadFile(filepath.Join(h.dir, "host-key.pub"))
	require.NoError(t, err)
	h.write(t, "known_hosts", "web1 "+string(hostKey))
	h.write(t, "sshd_config", "HostKey DIR/host-key\nAuthorizedKeysFile DIR/user-key.pub\nStrictModes no\nUsePAM no\nPermitUserRC no\n"+
		"AuthenticationMethods publickey\nForceCommand PATH=DIR/host exec /bin/sh -c \"$SSH_ORIGINAL_COMMAND\"\n")
	h.write(t, "ssh_config", fmt.Sprintf("HostName 127.0.0.1\nPort %d\nHostKeyAlias web1\nUserKnownHostsFile DIR/known_hosts\n"+
		"IdentityFile DIR/user-key\nIdentityAgent none\nBatchMode yes\nRequestTTY force\n", listener.Addr().(*net.TCPAddr).Port))
	h.write(t, "workstation/ssh", "#!/bin/sh\nexec "+ssh+` -F DIR/ssh_config "$@"`)
	t.Setenv("PATH", filepath.Join(h.dir, "workstation")+":"+os.Getenv("PATH"))

	var servers sync.WaitGroup
	servers.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			h.mu.Lock()
			h.logins = append(h.logins, conn)
			h.mu.Unlock()
			servers.Go(func() { h.serve(sshd, conn) })
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		h.disconnect()
		servers.Wait()
	})
	return h
}

func (h *sshHost) serve(sshd string, conn net.Conn) {
	defer conn.Close()
	cmd := exec.Command(sshd, "-i", "-f", filepath.Join(h.dir, "sshd_config"), "-E", filepath.Join(h.dir, "sshd.log"))
	socket, _ := conn.(*net.TCPConn).File()
	defer socket.Close()
	cmd.Stdin, cmd.Stdout = socket, socket
	_ = cmd.Run() // The client reports a failure.
}

// disconnect breaks all connections, and returns how many there have been.
func (h *sshHost) disconnect() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, conn := range h.logins {
		_ = conn.(*net.TCPConn).CloseRead()
		_ = conn.(*net.TCPConn).CloseWrite()
	}
	return len(h.logins)
}

// write creates a file in which DIR stands for the directory of the host.
func (h *sshHost) write(t *testing.T, name, text string) {
	path := filepath.Join(h.dir, name)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(strings.ReplaceAll(text, "DIR/", h.dir+"/")), 0o700))
}

// install makes this program the host's yacron2, with an agent at an address. The login also prints a line.
func (h *sshHost) install(t *testing.T, address string) {
	program, err := os.Executable()
	require.NoError(t, err)
	h.write(t, "host/yacron2", fmt.Sprintf("#!/bin/sh\necho Welcome\n%s=1 %s=%s exec %s \"$@\"\n", asProgram, base.EnvAddress, address, program))
}

// agentOnSocket starts an agent that needs a token, and returns the address of its socket.
func agentOnSocket(t *testing.T, jobs string) string {
	dir, err := os.MkdirTemp("", "ssh") // t.TempDir can be too long for a socket path
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	address := "unix://" + filepath.Join(dir, "api.sock")
	agentIn(t, jobsDir(t, jobs+strings.Replace(apiWithTokens, "http://127.0.0.1:0", address, 1)))
	return address
}

func TestCommandsThroughSSH(t *testing.T) {
	host := startSSHHost(t)
	host.install(t, agentOnSocket(t, `jobs: [{name: count, command: "seq 100000 | tail -n 900", schedule: manual}]`))
	env := map[string]string{base.EnvAddress: "ssh://web1"}

	runNow(env, "run", "count", "-wait").requireCode(t, base.ExitOK)
	assert.Equal(t, 1, host.disconnect(), "logins for one command")
	runNow(env, "job", "logs", "count").expect(t, base.ExitOK, []string{"99101\n", "100000\n"}, nil)
	runNow(env, "run", "count", "-token=read").expect(t, base.ExitFailed, nil, []string{"this token may only read"})
	runNow(env, "job", "list", "-address=ssh://web1/run/other.sock").
		expect(t, base.ExitFailed, nil, []string{"no agent of that account listens on unix:///run/other.sock"})
}

func TestDashboardLogsInAgain(t *testing.T) {
	host := startSSHHost(t)
	host.install(t, agentOnSocket(t, `jobs: [{name: backup, command: "true", schedule: manual}]`))
	p := start(t, "dashboard", "-address", "ssh://web1")
	p.await("/\n")
	link, _ := p.out.read()
	showsJobs := func() bool {
		status, body := browse(t, "GET", strings.TrimSpace(link)+"jobs")
		return status == http.StatusOK && strings.Contains(body, "backup")
	}
	require.True(t, showsJobs(), "the dashboard should list the jobs")
	host.disconnect()
	for deadline := time.Now().Add(waitLimit); !showsJobs(); {
		require.True(t, time.Now().Before(deadline), "the dashboard should log in again")
	}
	assert.Equal(t, 2, host.disconnect(), "logins")
}

func TestErrorsThroughSSH(t *testing.T) {
	host := startSSHHost(t)
	list := func() result { return runNow(nil, "job", "list", "-address=ssh://web1") }
	list().expect(t, base.ExitFailed, nil, []string{"error: cannot reach an agent at ssh://web1: yacron2 is not installed on the host"})

	// This is what version 0.12 prints.
	host.write(t, "host/yacron2", "#!/bin/sh\necho 'error: unknown command \"ssh-relay\"\nhint: yacron2 -help lists the commands' >&2\nexit 2\n")
	const tooOld = "error: cannot reach an agent at ssh://web1: the host's yacron2 is older than 0.13: upgrade it, or run the command on the host\n"
	assert.Equal(t, result{base.ExitFailed, "", tooOld}, list())

	host.install(t, "unix://"+filepath.Join(host.dir, "none.sock"))
	list().expect(t, base.ExitFailed, nil, []string{"cannot reach an agent at ssh://web1", "none.sock", "is it running?"})

	host.write(t, "user-key.pub", "")
	list().expect(t, base.ExitFailed, nil, []string{"Permission denied (publickey)", "ssh has ended with exit status 255"})
}

func TestStatusThroughSSHWithoutAnAgentIsTrouble(t *testing.T) {
	host := startSSHHost(t)
	isTrouble := func(address, cause string) {
		t.Helper()
		runNow(nil, "status", "-address", address).expect(t, status.ExitTrouble, nil, []string{cause})
	}
	isTrouble("ssh://web1", "yacron2 is not installed")
	host.install(t, "unix://"+filepath.Join(host.dir, "none.sock"))
	isTrouble("ssh://web1", "none.sock")
	isTrouble("ssh://web1/run/other.sock", "no agent of that account listens")
	host.write(t, "user-key.pub", "")
	isTrouble("ssh://web1", "Permission denied")

	runNow(nil, "status", "-address=ssh://web1", "-format=json").expect(t, status.ExitTrouble, []string{`"state": "trouble"`}, []string{"Permission denied"})
	runNow(nil, "status", "-address=ssh://").requireCode(t, base.ExitMisuse)
}

func TestRelayFindsTheLocalAgent(t *testing.T) {
	address := agentOnSocket(t, "jobs: []")
	env := testEnv(nil, io.Discard, io.Discard)
	env.Socket, env.TCPAddress = strings.TrimPrefix(address, "unix://"), nobody
	greeting, _, err := env.ChooseForRelay(sshrelay.Request{})
	require.NoError(t, err)
	assert.Equal(t, address, greeting.Address)
	assert.NotEmpty(t, greeting.Token, "owner token")
	assert.Len(t, greeting.Agents, 1, "agents")
}
