package smoke

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const jobs = `
defaults: {captureStdout: true}
jobs:
  - name: scheduled
    schedule: "* * * * * * *"
    command: echo tick
  - name: quoted
    schedule: manual
    command: '"PROGRAM" print "hello world" "a&b"'
    onSuccess:
      report:
        shell: {command: '"PROGRAM" print "it worked" > "REPORT"'}
  - name: list
    schedule: manual
    command: ['PROGRAM', print, 'say "hello"', 'a&b']
  - name: own-shell
    schedule: manual
    shell: SHELL
    environment: [{key: SEARCH_PATH, value: 'DIRECTORY'}]
    command: '"my program.exe" print found'
  - name: hanging
    schedule: manual
    command: '"PROGRAM" hang ADDRESS && echo finished'
    executionTimeout: 2
`

func TestSmoke(t *testing.T) {
	// As in the installation guide, the API is on a socket, except that Windows has a port and a token.
	options := testcluster.Options{Names: []string{"smoke"}, Durable: true, Admin: runtime.GOOS != "windows"}
	if !options.Admin {
		options.Token = "token-of-the-test"
		options.Web = "tokens: [{name: smoke, scope: admin, value: " + options.Token + "}]"
		t.Setenv("YACRON2_HTTP_TOKEN", options.Token)
	}
	cluster := testcluster.New(t, options)
	node := cluster.Nodes[0]
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	testutil.Must(t, err)
	defer listener.Close()
	report := filepath.Join(cluster.Dir, "my report.txt")
	shell, searchPath := "/bin/sh", "PATH"
	if runtime.GOOS == "windows" {
		shell, searchPath = "cmd.exe", "path" // It must replace the inherited variable, which is spelled differently.
	}
	values := strings.NewReplacer("PROGRAM", installProgram(t, cluster.Dir), "REPORT", report, "ADDRESS", listener.Addr().String(),
		"SHELL", shell, "SEARCH_PATH", searchPath, "DIRECTORY", cluster.Dir)
	node.WriteFile("jobs.yaml", values.Replace(jobs))
	node.Start()
	awaitOutput(t, node, "success", "job", "history", "scheduled")
	awaitOutput(t, node, "scheduled", "job", "pause", "scheduled") // so that no run outlives the agent

	awaitOutput(t, node, `["say \"hello\"" "a&b"]`, "job", "run", "-wait", "list")
	awaitOutput(t, node, `["found"]`, "job", "run", "-wait", "own-shell")
	awaitOutput(t, node, `["hello world" "a&b"]`, "job", "run", "-wait", "quoted")
	testcluster.Eventually(t, "the shell report", func() error {
		text, err := os.ReadFile(report)
		return errors.Join(err, testcluster.Expect("its text", strings.TrimSpace(string(text)), `["it worked"]`))
	})

	// On a slow machine, the time limit can pass before the program connects. The job is then run again.
	awaitOutput(t, node, "connected", "job", "run", "-wait", "hanging")
	conn, err := listener.Accept()
	testutil.Must(t, err)
	defer conn.Close()
	testutil.Must(t, conn.SetDeadline(time.Now().Add(testcluster.Patience)))
	if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the time limit did not end the program that the shell started")
	}
	awaitOutput(t, node, "timed out", "job", "history", "hanging")

	stop(node)
	node.Start()
	awaitOutput(t, node, "success", "job", "history", "quoted")
	awaitOutput(t, node, `["hello world" "a&b"]`, "job", "logs", "quoted")
	stop(node)
	if runtime.GOOS == "windows" {
		removeTree(cluster.Dir)
	}
}

// awaitOutput repeats a yacron2 command until its output contains want.
func awaitOutput(t *testing.T, node *testcluster.Node, want string, args ...string) {
	t.Helper()
	testcluster.Eventually(t, "yacron2 "+strings.Join(args, " "), func() error {
		if stdout, stderr, code := node.Command(args...); !strings.Contains(stdout, want) {
			return fmt.Errorf("exit code %d, and the output lacks %s:\n%s%s", code, want, stdout, stderr)
		}
		return nil
	})
}

func stop(node *testcluster.Node) {
	if runtime.GOOS == "windows" { // SIGTERM cannot be sent there
		node.Kill()
	} else {
		node.Stop()
	}
}
