package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// rejoinLimit is how long a node may be out of the cluster after its fault. It needs a majority to return.
const rejoinLimit = 3 * time.Minute

// form builds the cluster with "cluster init", "invite" and "join".
func (r *run) form() {
	first := r.cluster.Nodes[0]
	first.Init()
	// The checker's own section has tags and a hook.
	r.must(os.Remove(r.file(filepath.Join(first.NodeName, "config", "cluster-2.yaml"))))
	for _, n := range r.cluster.Nodes {
		n.Alone, n.Advertises = false, true
		n.WriteConfig()
	}
	r.start(first)
	voters := []*testcluster.Node{first}
	for _, n := range r.cluster.Nodes[1:] {
		switch {
		case n.Confined:
			n.Join(first.Invite(n, "-confined", "-tags", tagsOfConfined(n.NodeName)))
		case slices.Contains(r.setup.Workers, n.NodeName):
			n.Join(first.Invite(n, "-worker"))
		default:
			n.Join(first.Invite(n))
			voters = append(voters, n)
		}
		r.start(n)
	}
	testcluster.EventuallyWithin(r.t, 2*testcluster.Patience, "all voters have a vote", testcluster.Vote(voters...))
}

// advertise gives a node an address at which each connection goes into the link of the agent that made it. The
// member list has only one address for each node.
func (r *run) advertise(n *testcluster.Node) {
	front, err := net.Listen("tcp", "127.0.0.1:0")
	r.must(err)
	n.Address = front.Addr().String()
	var passing sync.WaitGroup
	passing.Go(func() {
		for {
			client, err := front.Accept()
			if err != nil {
				return
			}
			passing.Go(func() {
				defer client.Close()
				target, from := n.Listen, r.dialler(client)
				if i := slices.IndexFunc(r.links, func(l *link) bool { return l.from == from && l.to == n.NodeName }); i >= 0 {
					target = strings.TrimPrefix(r.links[i].URL(), "tcp://")
				}
				server, err := net.Dial("tcp", target)
				if err != nil {
					return
				}
				defer server.Close()
				defer context.AfterFunc(r.ctx, func() { server.Close() })()
				passing.Go(func() {
					_, _ = io.Copy(server, client)
					_ = server.(*net.TCPConn).CloseWrite()
				})
				_, _ = io.Copy(client, server)
			})
		}
	})
	r.background.Go(func() {
		<-r.ctx.Done()
		front.Close()
		passing.Wait()
	})
}

// dialler returns the node whose agent has the other end of a connection; "" if it is a command, or has ended.
func (r *run) dialler(conn net.Conn) string {
	table, _ := os.ReadFile("/proc/self/net/tcp")
	local, remote := fmt.Sprintf(":%04X", conn.RemoteAddr().(*net.TCPAddr).Port), fmt.Sprintf(":%04X", conn.LocalAddr().(*net.TCPAddr).Port)
	for line := range strings.Lines(string(table)) {
		f := strings.Fields(line)
		if len(f) < 10 || !strings.HasSuffix(f[1], local) || !strings.HasSuffix(f[2], remote) {
			continue
		}
		for _, name := range r.setup.Nodes {
			pid, _ := r.pids.Load(name)
			files, _ := filepath.Glob(fmt.Sprintf("/proc/%v/fd/*", pid))
			if slices.ContainsFunc(files, func(file string) bool { to, _ := os.Readlink(file); return to == "socket:["+f[9]+"]" }) {
				return name
			}
		}
	}
	return ""
}

// leave takes a node out of the cluster with its machine, and lets a new one of that name join later. Other faults
// go on meanwhile. Only one node is out at a time, so that a majority keeps its disks.
func (r *run) leave(n *testcluster.Node, s step) {
	if r.out {
		return
	}
	from, name := now(), n.NodeName
	r.out = true
	r.withEvidence(func(*judge.Evidence) { r.halted[name] = true })
	// ask runs a command on a node that is up. With three nodes, a removal would leave only one voter.
	attempt := 0
	ask := func(args ...string) (stdout string, err error) {
		nodes := r.up(r.setup.Nodes)
		if attempt++; len(nodes) == 0 {
			return "", errors.New("no node is up")
		}
		stdout, stderr, code := nodes[attempt%len(nodes)].Command(append([]string{"cluster"}, args...)...)
		if code != 0 {
			return "", errors.New(stderr)
		}
		return strings.TrimSpace(stdout), nil
	}
	remove := []string{"remove", name}
	if len(r.setup.Nodes) == 3 {
		remove = []string{"invite", "-replace", name}
	}
	asked, warning := make(chan struct{}), time.Duration(0)
	if s.reset { // it is removed while it runs
		warning = 500 * time.Millisecond
	}
	r.background.Go(func() {
		defer close(asked)
		if s.reset {
			_, _ = ask(remove...) // rejoin copes with each result
		}
	})
	rejoin := func() error {
		<-asked
		token, err := ask("invite", "-replace", name)
		if err != nil {
			token, err = ask("invite", name)
		}
		for try := 0; err == nil; try++ {
			_, stderr, code := n.Command(n.SetupArgs("join", token)...)
			if code == 0 {
				break
			} else if try == 2 {
				err = errors.New(stderr)
			}
		}
		return err
	}
	r.schedule(from.Add(warning), func() {
		n.Kill()
		r.killJobs(name)
		r.must(os.RemoveAll(n.DataDir))
	})
	r.schedule(from.Add(warning+s.length), func() {
		r.until(name+" joins", rejoin, func() {
			r.start(n)
			r.until(name+" has a vote", func() error { return hasVote(n) }, func() {
				r.out = false
				r.withEvidence(func(e *judge.Evidence) {
					r.halted[name] = false
					e.Faults = append(e.Faults, judge.Fault{Kind: judge.Wipe, Nodes: []string{name}, From: from, To: now()})
				})
			})
		})
	})
}

func hasVote(n *testcluster.Node) error {
	c, err := n.Cluster()
	if err == nil && (c.Stopping || !slices.ContainsFunc(c.Roster, func(m api.RosterMember) bool { return m.Name == n.NodeName && m.Vote })) {
		err = fmt.Errorf("%s; the roster is %+v", c.NoVote, c.Roster)
	}
	return err
}

// until repeats try in the background until it succeeds, and then puts next on the agenda.
func (r *run) until(what string, try func() error, next func()) {
	result := make(chan error, 1)
	r.background.Go(func() {
		result <- testutil.Within(rejoinLimit, testutil.Every(200*time.Millisecond)).Poll(func() error {
			select {
			case <-r.ctx.Done():
				return nil
			default:
				return try()
			}
		})
	})
	var look func()
	look = func() {
		select {
		case err := <-result:
			if err != nil {
				r.t.Fatalf("gave up on %q: %v", what, err)
			}
			next()
		default:
			r.schedule(now().Add(50*time.Millisecond), look)
		}
	}
	look()
}
