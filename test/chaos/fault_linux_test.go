package chaos

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// perform sends a request, or injects a fault and schedules its end.
func (r *run) perform(s step) {
	if s.request != "" {
		r.request(s)
		return
	}
	if s.upgrade {
		r.upgrade(s)
		return
	}
	if s.changesRole {
		r.changeRole(s)
		return
	}
	if s.atBackup {
		s.nodes = []string{r.backupNode()}
	}
	if s.waits && len(r.up(s.nodes)) == 0 {
		r.schedule(now().Add(time.Second), func() { r.perform(s) })
		return
	}
	if s.atLeader {
		s.nodes = []string{r.lastTick().Node}
	}
	switch s.fault {
	case judge.Cut:
		r.during(s, func() func() { return r.cut(s) })
		if s.renames {
			r.renameDuringCut(s)
		}
	case judge.StoreDown:
		r.during(s, func() func() { r.store.Pause(); return r.store.Resume })
	case judge.DiskHang, judge.DiskFull:
		r.breakDisk(s)
	case judge.WrongClock:
		r.breakClock(s)
	case judge.Stuck:
		r.stick(s)
	case judge.LongRun:
		r.hangOneRun(s)
	case judge.NoSecret:
		r.removeSecret(s)
	case judge.WebhookError:
		r.during(s, func() func() {
			r.webhookStatus.Store(int64(s.status))
			return func() { r.webhookStatus.Store(0) }
		})
	case judge.Reload:
		if !r.setup.apply {
			r.reload(s)
		}
	default:
		for _, n := range r.up(s.nodes) {
			s.nodes = []string{n.NodeName}
			switch {
			case !r.expectRunning(n):
			case s.deploys:
				r.deploy(n, s)
			case r.setup.Joins && s.fault == judge.Wipe:
				r.leave(n, s)
			default:
				r.during(s, func() func() { return r.halt(n, s.fault) })
			}
		}
	}
}

// during injects a fault, and records it when it has been undone after its length.
func (r *run) during(s step, inject func() (undo func())) {
	fault := r.describe(s)
	fault.From = now()
	undo := inject()
	end := func() {
		fault.Undoing = now()
		undo()
		fault.To = now()
		r.withEvidence(func(e *judge.Evidence) { e.Faults = append(e.Faults, fault) })
	}
	r.schedule(now().Add(s.length), func() {
		if s.fault == judge.Stop && r.setup.Store != "" {
			r.afterExit(r.cluster.Node(s.nodes[0]), end)
		} else {
			end()
		}
	})
}

// describe returns the evidence of a step's fault, without its times.
func (r *run) describe(s step) judge.Fault {
	fault := judge.Fault{Kind: s.fault, Nodes: s.nodes, Shift: s.shift, Delay: s.delay, Spares: s.spares, Moves: movedBy[s.edit]}
	if s.fault == judge.Cut && r.setup.gossip() {
		fault.Resets = s.reset && s.delay == 0 && !r.setup.packets
		for _, l := range r.linksOf(s) {
			if pair := judge.LinkBetween(l.from, l.to); !slices.Contains(fault.Links, pair) {
				fault.Links = append(fault.Links, pair)
			}
		}
	}
	return fault
}

// afterExit calls next once an agent has exited. Other faults begin and end meanwhile, because a stopping agent may wait
// for its store.
func (r *run) afterExit(n *testcluster.Node, next func()) {
	r.until("the exit of "+n.NodeName, func() error { return testcluster.Expect("running", n.Running(), false) }, next)
}

// reload makes or undoes an edit, or renames jobs.
func (r *run) reload(s step) {
	if !s.renames {
		r.version = r.version.toggled(s.edit)
	} else if !r.nextNaming() {
		return
	}
	r.reloads++
	r.rollOut(s)
}

// rollOut gives the newest files to one node after the other. Agents notice changed files themselves.
func (r *run) rollOut(s step) {
	for i, name := range s.nodes {
		r.schedule(now().Add(time.Duration(i)*s.length), func() { r.writeJobs(r.cluster.Node(name)) })
	}
	s.length *= time.Duration(len(s.nodes))
	r.during(s, func() func() { return func() {} })
}

// halt ends or freezes an agent, and returns the function that brings it back.
func (r *run) halt(n *testcluster.Node, kind judge.Kind) (undo func()) {
	r.setHalted(n, true)
	unmark := func() {}
	switch kind {
	case judge.Freeze:
		n.Pause()
		return func() { n.Resume(); r.setHalted(n, false) }
	case judge.Handover:
		return r.handOver(n)
	case judge.Stop:
		unmark = r.mark(stoppingFile + n.NodeName)
		n.Terminate()
	case judge.Crash:
		r.crash(n)
	default:
		n.Kill()
	}
	if kind == judge.PowerOff || kind == judge.Wipe {
		r.killJobs(n.NodeName)
	}
	if kind == judge.Wipe {
		r.must(os.RemoveAll(n.DataDir))
	}
	return func() {
		n.Await()
		if kind == judge.Stop {
			r.checkExitCode(n)
		}
		if kind == judge.PowerOff && r.setup.Store != "" {
			r.declareGone(n)
		}
		unmark()
		r.start(n)
		r.setHalted(n, false)
	}
}

// checkExitCode checks an agent that has exited after SIGTERM. Only a full disk excuses an error.
func (r *run) checkExitCode(n *testcluster.Node) {
	lackedSpace := r.setup.hasDisks() && strings.HasSuffix(strings.TrimSpace(n.Log()), syscall.ENOSPC.Error())
	if n.ExitCode() != 0 && !lackedSpace {
		r.problem("%s exited with %d after SIGTERM", n.NodeName, n.ExitCode())
	}
}

func (r *run) setHalted(n *testcluster.Node, halted bool) {
	r.withEvidence(func(*judge.Evidence) { r.halted[n.NodeName] = halted })
}

// declareGone removes a node of a lease backend, just before it returns. That is refused while it is still heard.
func (r *run) declareGone(n *testcluster.Node) {
	if others := r.up(r.setup.Nodes); len(others) > 0 {
		ctx, cancel := context.WithTimeout(r.ctx, time.Second)
		defer cancel()
		err := r.sendContext(ctx, others[0], judge.Request{Action: judge.Remove, Target: n.NodeName})
		r.t.Logf("cluster remove %s: %v", n.NodeName, err)
	}
}

// start starts an agent and waits until it answers.
func (r *run) start(n *testcluster.Node) {
	n.Start()
	r.pids.Store(n.NodeName, n.PID())
	r.awaitAPI(n)
}

func (r *run) awaitAPI(n *testcluster.Node) {
	responds := func() error { _, err := n.Cluster(); return err }
	if err := testutil.Within(testcluster.Patience, testutil.Every(20*time.Millisecond)).Poll(responds); err != nil {
		r.problem("%s does not answer after its start: %v", n.NodeName, err)
	}
}

// crash lets the next job that starts on a node kill its agent. If none starts soon, it kills the agent itself.
func (r *run) crash(n *testcluster.Node) {
	file, pid := r.file(crashFile+n.NodeName), n.PID()
	r.must(os.WriteFile(file, []byte(strconv.Itoa(pid)+"\n"), 0o600))
	stopped := func() error { return testcluster.Expect("running", n.Running(), false) }
	err := testutil.Within(3*time.Second, testutil.Every(5*time.Millisecond)).Poll(stopped)
	r.must(os.Remove(file))
	if err != nil {
		_ = syscall.Kill(pid, syscall.SIGKILL) // fails if a job was faster
	}
	n.Await()
}

// killJobs kills the processes that a node's agents have started, which it knows by their environment.
func (r *run) killJobs(node string) {
	mark := []byte(dirVariable + "=" + r.cluster.Dir + "\x00")
	own := []byte(nodeVariable + "=" + node + "\x00")
	testcluster.Eventually(r.t, "the end of the jobs of "+node, func() error {
		files, err := filepath.Glob("/proc/[0-9]*/environ")
		for _, file := range files {
			if env, _ := os.ReadFile(file); bytes.Contains(env, mark) && bytes.Contains(env, own) {
				pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
				// The whole group at once, or a shell would go on after its child. Each run has its own.
				if group, err := syscall.Getpgid(pid); err == nil && group > 1 && group != syscall.Getpgrp() {
					_ = syscall.Kill(-group, syscall.SIGKILL) // fails if it has ended
				}
				err = fmt.Errorf("process %d exists", pid)
			}
		}
		return err
	})
}

// expectRunning reports whether an agent is running. If it is not, that is a problem, and it is started again.
func (r *run) expectRunning(n *testcluster.Node) bool {
	if n.Running() {
		return true
	}
	r.problem("%s had exited by itself with %d before %s", n.NodeName, n.ExitCode(), now().Format(time.TimeOnly))
	r.start(n)
	return false
}

func (r *run) problem(format string, args ...any) {
	r.withEvidence(func(e *judge.Evidence) { e.Problems = append(e.Problems, fmt.Sprintf(format, args...)) })
}

// watchStalls records the times at which the machine was too busy to run the checker or sync a file promptly.
// To the agents, that is like a freeze of all nodes.
func (r *run) watchStalls() {
	const interval, tolerated = 250 * time.Millisecond, 200 * time.Millisecond
	probe, err := os.OpenFile(r.file("probe"), os.O_CREATE|os.O_WRONLY|os.O_SYNC, 0o600)
	if err != nil {
		r.t.Error(err)
		return
	}
	defer probe.Close()
	last := now()
	r.every(interval, func() {
		if _, err := probe.Write([]byte{0}); err != nil {
			r.t.Error(err)
		}
		from := last
		last = now()
		if last.Sub(from) > interval+tolerated {
			r.recordStall(from, last)
		}
	})
}

// recordStall records a stall. Stalls that follow each other closely count as one long stall, because they show an
// overload that delays the agents far more than the checker.
func (r *run) recordStall(from, to time.Time) {
	const gap = 2 * time.Second
	r.withEvidence(func(e *judge.Evidence) {
		previous := slices.IndexFunc(e.Faults, func(f judge.Fault) bool { return f.Kind == judge.Stall && from.Sub(f.To) < gap })
		if previous >= 0 {
			e.Faults[previous].To = to
			return
		}
		e.Faults = append(e.Faults, judge.Fault{Kind: judge.Stall, Nodes: r.setup.Nodes, From: from, To: to})
	})
}
