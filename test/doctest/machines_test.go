package doctest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// prelude replaces the programs that would leave the test's directory. systemctl passes its
// arguments to machines.systemctl, and waits until that is done.
const prelude = `
exec 3>&1 1>&2
trap 'if [ -n "$YACRON2_HTTP_ADDR" ]; then echo "$YACRON2_HTTP_ADDR" >"$ROOT/address"; fi' EXIT # for the later blocks
ssh() (cd "$ROOT/$1"; shift; eval "$*")
scp() { cp $(echo "$*" | sed "s|\([a-z0-9-]*\):|$ROOT/\1/|"); }
systemctl() { echo "${PWD##*/} $*" >&3; read -r _; }
yacron2() {
	case "$*" in validate | "next -"[nj]* | "job try "[a-z]*) set -- "$@" -config-dir etc/yacron2.d ;; esac
	case "$1 $2" in "cluster init" | "cluster join")
		set -- "$@" -config-dir etc/yacron2.d
		case "$*" in *" -name "*) ;; *) set -- "$@" -name "${PWD##*/}" ;; esac # instead of the host name
	esac
	if [ "$1 $2" = "cluster init" ] && usr/bin/yacron2 help cluster init | grep -e -force >/dev/null; then
		set -- "$@" -force # saves the wait for an existing cluster
	fi
	address="unix://$PWD/run/yacron2/api.sock"
	if [ "${PWD##*/}" = workstation ]; then address=${YACRON2_HTTP_ADDR:-$(cat "$ROOT/address" 2>/dev/null || echo "$address")}; fi
	PATH="$ROOT/bin:$PATH" YACRON2_HTTP_ADDR=$address usr/bin/yacron2 "$@"
}
`

// sshProgram is the ssh that yacron2 starts for an ssh:// address.
const sshProgram = `#!/bin/sh -e
while [ "$1" != -- ]; do shift; done
cd "$ROOT/$2"
YACRON2_HTTP_ADDR="unix://$PWD/run/yacron2/api.sock" exec "usr/bin/$3" "$4"
`

const (
	workstation = "workstation"
	// patience limits one block or condition. It allows for several restarts on a busy machine.
	patience = 4 * testcluster.Patience
)

var (
	nodes      = []string{"yacron-a", "yacron-b", "yacron-c"}
	systemPath = regexp.MustCompile(`/(etc|run|usr/bin|var)/`)
	hostName   = regexp.MustCompile(`[$\w-]+\.example\.org`)
	fileName   = regexp.MustCompile(`^# (\S+)\n`)
)

// machines are the workstation and the nodes that the pages describe.
type machines struct {
	t         *testing.T
	root      string
	nodes     []string
	addresses map[string]string // from the address on a page to the one in the test
	agents    map[string]*testcluster.Run

	agentOptions []string // besides the configuration directory
}

// newMachines returns machines on which binary is installed as install.md describes: the usual nodes, and any others.
func newMachines(t *testing.T, binary string, others ...string) *machines {
	root, err := os.MkdirTemp("", "doc") // t.TempDir can be too long for a socket path
	testutil.Must(t, err)
	m := &machines{t: t, root: root, nodes: slices.Concat(nodes, others), addresses: map[string]string{}, agents: map[string]*testcluster.Run{}}
	t.Cleanup(m.close)
	testutil.Must(t, os.Symlink(binary, m.path(workstation, "/usr/bin/yacron2")))
	testutil.Must(t, os.WriteFile(m.path("bin", "ssh"), []byte(sshProgram), 0o700))
	for i, port := range testcluster.FreePorts(t, len(m.nodes)) {
		m.addresses[m.nodes[i]+".example.org:9443"] = fmt.Sprintf("localhost:%d", port)
		testutil.Must(t, os.Symlink(binary, m.path(m.nodes[i], "/usr/bin/yacron2")))
	}
	for _, b := range readBlocks(t, "install.md") {
		if b.language == "yaml" {
			m.configure(b)
		}
	}
	return m
}

func (m *machines) close() {
	for node, agent := range m.agents {
		_ = agent.Cmd.Process.Kill() // it may have exited
		<-agent.Exited
		if m.t.Failed() {
			m.t.Logf("log of %s:\n%s", node, readFile(m.t, m.path(node, "log")))
		}
	}
	// A job can still be writing there.
	m.await("cleanup", func() error { return os.RemoveAll(m.root) })
}

// path returns the real path of a machine's file, and creates its directory.
func (m *machines) path(machine, name string) string {
	path := filepath.Join(m.root, machine, name)
	testutil.Must(m.t, os.MkdirAll(filepath.Dir(path), 0o700))
	return path
}

// distribute writes the same file to all nodes.
func (m *machines) distribute(name, content string) {
	for _, node := range m.nodes {
		testutil.Must(m.t, os.WriteFile(m.path(node, name), []byte(content), 0o600))
	}
}

// configure adapts a YAML block to each node and writes it there. A file with a relative path goes to the workstation.
func (m *machines) configure(b block) {
	name := fileName.FindStringSubmatch(b.text)
	if name == nil {
		m.t.Fatalf("%s: the YAML block does not name its file", b.heading)
	}
	if !strings.HasPrefix(name[1], "/") {
		testutil.Must(m.t, os.WriteFile(m.path(workstation, name[1]), []byte(b.text), 0o600))
		return
	}
	for _, node := range m.nodes {
		text := strings.NewReplacer(nodes[0], node, node, nodes[0], "0.0.0.0", node+".example.org").Replace(b.text)
		for from, to := range m.addresses {
			text = strings.ReplaceAll(text, from, to)
		}
		if host := hostName.FindString(text); host != "" {
			m.t.Fatalf("%s: the test has no address for %s", b.heading, host)
		}
		text = systemPath.ReplaceAllString(text, m.path(node, "")+"$0")
		testutil.Must(m.t, os.WriteFile(m.path(node, name[1]), []byte(text), 0o600))
	}
}

// follow carries out blocks of a page on a machine.
func (m *machines) follow(machine string, blocks ...block) {
	for _, b := range blocks {
		switch {
		case b.language == "hcl": // tools/confdoc compares it with the YAML
		case b.language == "text": // sample output
		case b.language == "yaml":
			m.configure(b)
		case b.language == "console":
			m.typeCommands(machine, b)
		case b.prints != nil:
			m.await(b.heading, func() error { return m.runBlock(machine, b) })
		default:
			testutil.Must(m.t, m.runBlock(machine, b))
		}
	}
}

// runBlock runs an indented block as one script.
func (m *machines) runBlock(machine string, b block) error {
	output, err := m.shell(machine, b.text, 0)
	if err != nil {
		return fmt.Errorf("%s: %w", b.heading, err)
	}
	if b.prints != nil && !b.prints.MatchString(output) {
		return fmt.Errorf("%s: the output does not match %s\n%s\n%s", b.heading, b.prints, b.text, output)
	}
	return nil
}

// shell runs commands that must end with the exit code, and returns their output with the paths of the pages.
// The output goes to the shell's standard error, which leaves standard input and output for systemctl.
func (m *machines) shell(machine, commands string, exitCode int) (string, error) {
	ctx, cancel := context.WithTimeout(m.t.Context(), patience)
	defer cancel()
	script := systemPath.ReplaceAllString(commands, ".$0")
	for from, to := range m.addresses {
		script = strings.ReplaceAll(script, "-advertise "+from, "-advertise "+to+" -listen "+to)
		script = strings.ReplaceAll(script, fmt.Sprintf("advertise: %q", from), fmt.Sprintf("advertise: %q, listen: %q", to, to))
	}
	script = hostName.ReplaceAllString(script, "localhost")
	cmd := exec.CommandContext(ctx, "sh", "-ec", prelude+script)
	var output strings.Builder
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = m.path(machine, ""), &output, time.Minute
	cmd.Env = []string{"ROOT=" + m.root, "PATH=" + os.Getenv("PATH"), testutil.NoSendmail, testutil.NoRegistry}
	replies, err := cmd.StdinPipe()
	testutil.Must(m.t, err)
	requests, err := cmd.StdoutPipe()
	testutil.Must(m.t, err)
	testutil.Must(m.t, cmd.Start())
	for lines := bufio.NewScanner(requests); lines.Scan(); {
		node, args, _ := strings.Cut(lines.Text(), " ")
		m.systemctl(node, args)
		_, err := fmt.Fprintln(replies)
		testutil.Must(m.t, err)
	}
	err = cmd.Wait()
	if cmd.ProcessState.ExitCode() != exitCode || errors.Is(err, exec.ErrWaitDelay) {
		return "", fmt.Errorf("expected the exit code %d, but got %s:\n%s\n%s", exitCode, cmd.ProcessState, commands, &output)
	}
	return m.withPathsOfPages(output.String()), nil
}

// withPathsOfPages replaces the paths in the machines' directories by the system paths that they stand for.
func (m *machines) withPathsOfPages(text string) string {
	testPath := regexp.MustCompile(`(` + regexp.QuoteMeta(m.root) + `/[\w-]+|\B\.)/(etc|run|usr|var)/`)
	return testPath.ReplaceAllString(text, "/$2/")
}

// systemctl returns when the agent is ready or has exited, as with a unit of Type=notify.
func (m *machines) systemctl(node, args string) {
	switch args {
	case "start yacron2", "enable --now yacron2":
		m.start(node)
	case "stop yacron2", "disable --now yacron2":
		m.stop(node)
	case "restart yacron2", "reboot":
		m.stop(node)
		m.start(node)
	case "kill --kill-who=main -s USR2 yacron2":
		testutil.Must(m.t, m.agents[node].Cmd.Process.Signal(syscall.SIGUSR2))
	case "poweroff --force --force":
		m.kill(node)
	default:
		m.t.Fatalf("unsupported: systemctl %s", args)
	}
}

func (m *machines) start(node string) {
	if m.agents[node].Running() {
		return
	}
	client := m.client(node)
	cmd := exec.Command(m.path(node, "/usr/bin/yacron2"), "agent", "-config-dir", m.path(node, "/etc/yacron2.d"))
	cmd.Args = append(cmd.Args, m.agentOptions...)
	cmd.SysProcAttr = testcluster.ProcessAttributes()
	agent, err := testcluster.Launch(cmd, m.path(node, "log"), nil)
	testutil.Must(m.t, err)
	m.agents[node] = agent
	m.await(node+" is ready", func() error {
		health, err := client.Ready(m.t.Context())
		if err != nil {
			return err
		}
		return testcluster.Expect("the reason why it is not", health.Reason, "")
	})
}

func (m *machines) stop(node string) {
	agent := m.agents[node]
	testutil.Must(m.t, agent.Cmd.Process.Signal(syscall.SIGTERM))
	m.await(node+" exits", func() error { return testcluster.Expect("running", agent.Running(), false) })
}

func (m *machines) kill(node string) {
	agent := m.agents[node]
	testutil.Must(m.t, agent.Cmd.Process.Kill())
	<-agent.Exited
}

func (m *machines) client(node string) *api.Client {
	client, err := api.NewClient(api.ClientConfig{Address: "unix://" + m.path(node, "/run/yacron2/api.sock")})
	testutil.Must(m.t, err)
	m.t.Cleanup(client.Close)
	return client
}

func (m *machines) await(what string, check func() error) {
	m.t.Helper()
	testcluster.EventuallyWithin(m.t, patience, what, check)
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	testutil.Must(t, err)
	return string(content)
}
