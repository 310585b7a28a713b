package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
)

// names are those of the voters, followed by that of the worker.
var names = []string{"yacron-a", "yacron-b", "yacron-c", "yacron-w"}

const voters = 3

const (
	electionLimit = 30 * time.Second // for the first leader
	pollEvery     = 50 * time.Millisecond
	requestLimit  = 2 * time.Second
)

// demo is one run of the demo.
type demo struct {
	binary       string
	dir          string
	apiPorts     []int
	clusterPorts []int
	out          io.Writer
	token        string // of the scope admin
}

func (d *demo) run(ctx context.Context) error {
	for _, port := range append(append([]int{}, d.apiPorts...), d.clusterPorts...) {
		if err := checkFree(port); err != nil {
			return err
		}
	}
	var err error
	if d.dir, err = filepath.Abs(d.dir); err != nil {
		return err
	}
	d.token = rand.Text()
	if err := d.writeFiles(); err != nil {
		return err
	}

	out := &lineWriter{w: d.out}
	var agents []*agent
	var leader string
	var wg sync.WaitGroup
	defer wg.Wait()
	defer func() { stopAll(agents) }()
	for i, name := range names {
		if err := d.enrol(ctx, i, out); err != nil {
			return err
		}
		a, err := startAgent(d.binary, filepath.Join(d.dir, name), name, out)
		if err != nil {
			return err
		}
		agents = append(agents, a)
		wg.Go(func() {
			<-a.ended
			out.printf("-- %s has ended: %v (its log: %s)", name, a.state(), d.relative(a.logFile))
		})
		out.printf("-- %s started as process %d, API on %s", name, a.pid(), d.address(i))
		if i > 0 && i < voters-1 {
			continue // the second node gets its vote with the third
		}
		if leader, err = d.awaitLeader(ctx, agents); err != nil {
			return err
		}
	}
	out.printf("%s", d.guide(leader, agents))
	<-ctx.Done()
	out.printf("\n-- stopping")
	return nil
}

// checkFree returns an error with advice if the port is in use.
func checkFree(port int) error {
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return fmt.Errorf("port %d of 127.0.0.1 can't be used: %w\nStop what listens there, or choose other ports:\n"+
			"  bin/demo -api-ports 18080,18081,18082,18083 -cluster-ports 19440,19441,19442,19443", port, errors.Unwrap(err))
	}
	return l.Close()
}

func (d *demo) address(node int) string { return fmt.Sprintf("http://127.0.0.1:%d", d.apiPorts[node]) }

// relative shortens a path for display.
func (d *demo) relative(path string) string {
	wd, err := os.Getwd()
	if err != nil {
		return path
	}
	if rel, err := filepath.Rel(wd, path); err == nil && filepath.IsLocal(rel) {
		return rel
	}
	return path
}

// awaitLeader waits until all agents see the same leader.
func (d *demo) awaitLeader(ctx context.Context, agents []*agent) (string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, electionLimit,
		fmt.Errorf("no leader after %v; see the logs in %s", electionLimit, d.relative(d.dir)))
	defer cancel()
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for {
		if leader := d.leader(ctx, len(agents)); leader != "" {
			return leader, nil
		}
		for _, a := range agents {
			select {
			case <-a.ended:
				return "", fmt.Errorf("%s did not start:\n%s", a.name, a.log())
			default:
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return "", context.Cause(ctx)
		}
	}
}

// leader returns the leader that the first n nodes agree on once the voters among them have their votes, or "".
func (d *demo) leader(ctx context.Context, n int) string {
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	leader := ""
	for i := range n {
		client, err := api.NewClient(api.ClientConfig{Address: d.address(i)})
		if err != nil {
			return ""
		}
		c, err := client.Cluster(ctx)
		client.Close()
		if err != nil || c.Leader == "" || c.Agreeing != min(n, voters) || c.Stopping || leader != "" && leader != string(c.Leader) {
			return ""
		}
		isPending := func(p api.Peer) bool { return p.Status != api.PeerAgreed }
		if n == len(names) && slices.ContainsFunc(c.Peers, isPending) {
			return ""
		}
		leader = string(c.Leader)
	}
	return leader
}

// command runs the agent's binary for one of its short commands, and returns its standard output.
func (d *demo) command(ctx context.Context, input string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, d.binary, args...)
	cmd.Env, cmd.Stdin, cmd.Stderr = append(os.Environ(), "YACRON2_HTTP_TOKEN="+d.token), strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %v: %w\n%s", d.binary, args, err, &stderr)
	}
	return string(out), nil
}
