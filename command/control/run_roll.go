package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/internal/timing"
)

// What has become of a host in a roll. These are the values of StartResult.Result.
const (
	rollSucceeded = "succeeded"
	rollFailed    = "failed"
	rollRunning   = "running" // the command was interrupted while it waited for the run
	rollAway      = "away"
	rollNotTried  = "not-tried"
)

// rolledHost is one host of a roll.
type rolledHost struct {
	StartResult
	detail   string // explains Result
	agentErr error  // why the command gave up waiting for the connected agent before the start
}

// checkRollOptions rejects invalid uses of -batch and -max-failures.
func (c *jobRun) checkRollOptions() error {
	rolls := c.Flags.Given("batch")
	switch {
	case !rolls && c.Flags.Given("max-failures"):
		return base.Usagef("-max-failures needs -batch")
	case !rolls:
		return nil
	case c.batch < 1:
		return base.Usagef("-batch=%d: must be a number above 0", c.batch)
	case c.maxFailures < 0:
		return base.Usagef("-max-failures=%d: must not be negative", c.maxFailures)
	case !c.at.IsZero() || !c.from.IsZero():
		return base.Usagef("-batch cannot be combined with -at or -from")
	case c.node == "" || c.node == api.OwnerNode:
		return base.Usagef("-batch needs -node with a tag, a list of hosts, or all")
	}
	return nil
}

// checkRollTarget returns an error unless -node selects hosts that the connected agent can reach.
func (c *jobRun) checkRollTarget(ctx context.Context) error {
	cluster, err := c.Client.Cluster(ctx)
	switch {
	case err != nil:
		return err
	case cluster.Lease != nil:
		return errNoConnections
	case c.node == lookup.AllNodes:
		return nil
	case !cluster.Enabled:
		return base.Usagef("-node=%s: the agent is not part of a cluster, so -batch needs -node all", c.node)
	}
	return checkMember(&cluster)
}

// roll runs the job on its hosts in the order of their names, on at most -batch of them at a time.
func (c *jobRun) roll(ctx context.Context, to targets) error {
	ctx, stop := base.UntilStopped(ctx)
	defer stop()
	if c.wait {
		view.NoteUncaptured(ctx, c.Command)
	}

	c.Printf("Running %s on %s, %d at a time.\n", render.Plain(c.Job), render.Count(len(to.nodes), "host"), c.batch)
	hosts := c.runInBatches(ctx, to)
	for _, node := range to.away {
		hosts = append(hosts, notStartedOn(node, rollAway))
	}
	slices.SortFunc(hosts, func(a, b rolledHost) int { return cmp.Compare(a.Node, b.Node) })
	c.results = lists.Map(hosts, func(h rolledHost) StartResult { return h.StartResult })
	return c.reportRoll(to.cluster, hosts, ctx.Err() != nil)
}

// runInBatches starts the next host whenever a run ends. It starts no more hosts after too many failures, after the
// connected agent has stopped answering, or after ctx has ended. The result lists all nodes.
func (c *jobRun) runInBatches(ctx context.Context, to targets) (hosts []rolledHost) {
	nodes := to.nodes
	ended := make(chan rolledHost)
	started, failures := 0, 0
	agentIsGone := false
	for {
		stopped := failures > c.maxFailures || agentIsGone || ctx.Err() != nil
		mayStart := started < len(nodes) && !stopped
		running := started - len(hosts)
		if mayStart && running < c.batch {
			node := nodes[started]
			takesOver := to.exclusive && started > 0
			started++
			go func() { ended <- c.runOnHost(ctx, node, isConnected(to.cluster, node), takesOver) }()
			continue
		}
		if running == 0 {
			break
		}

		host := <-ended
		hosts = append(hosts, host)
		if host.Result == rollFailed {
			failures++
		}
		agentIsGone = agentIsGone || host.agentErr != nil
		if ctx.Err() == nil && host.Result != rollNotTried {
			c.printProgress("[%d/%d] %s: %s", len(hosts), len(nodes), host.Node, render.Join(": ", host.Result, host.detail))
		}
	}
	for _, node := range nodes[started:] {
		hosts = append(hosts, notStartedOn(node, rollNotTried))
	}
	return hosts
}

func notStartedOn(node, result string) rolledHost {
	return rolledHost{StartResult: StartResult{Start: api.Start{State: result, Node: node}, Result: result}}
}

// runOnHost starts the job on one host, and waits until the run or ctx has ended.
func (c *jobRun) runOnHost(ctx context.Context, node string, wasConnected, takesOver bool) rolledHost {
	reachable, err := c.awaitHost(ctx, node, wasConnected)
	if err != nil {
		host := notStartedOn(node, rollNotTried)
		host.agentErr = err
		return host
	}
	start, err := c.startOnHost(ctx, node, reachable, takesOver)
	switch {
	case errors.Is(err, errStartUnknown):
		start = api.Start{State: api.StartFailed, Node: node, Code: api.StartUnconfirmed, Reason: err.Error()}
		return rolledHost{StartResult: StartResult{Start: start, Result: rollFailed}, detail: start.Reason}
	case errors.Is(err, context.Canceled):
		return notStartedOn(node, rollNotTried)
	case err != nil && c.hasGoneAway(ctx, node):
		return notStartedOn(node, rollAway)
	case err != nil:
		start = api.Start{State: api.StartFailed, Node: node, Code: api.CodeOf(err), Reason: c.Explain(err).Text}
	}
	host := rolledHost{StartResult: StartResult{Start: start, Result: rollFailed}}
	if start.State == api.StartFailed {
		host.detail = "the job did not start: " + start.Reason
		return host
	}

	c.printProgress("%s: %s", start.Node, cmp.Or(start.Reason, start.State))
	host.Run, err = c.waitForRun(ctx, start)
	switch {
	case err != nil && ctx.Err() != nil:
		host.Result = rollRunning
	case err != nil:
		host.Reason = c.Explain(err).Text
		host.detail = host.Reason
	case host.Run.Outcome == api.OutcomeSuccess:
		host.Result = rollSucceeded
		host.detail = render.Prefixed("took ", render.Seconds(host.Run.Duration))
	default:
		host.detail = cmp.Or(view.CauseText(host.Run), host.Run.Outcome)
	}
	return host
}

// rejoinPatience is how long a roll waits for a host that has lost its connection before its turn. All hosts do so when the
// connected agent is upgraded.
const rejoinPatience = 30 * time.Second

// awaitHost waits until the connected agent answers, and reports whether that agent can reach a host. It also waits for the
// host if wasConnected is set. The error says that the agent has not returned, or that ctx has ended.
func (c *jobRun) awaitHost(ctx context.Context, node string, wasConnected bool) (reachable bool, err error) {
	var pause base.RetryPause
	began := c.Now()
	agentReturned := began
	for {
		err := c.ping(ctx, node)
		_, agentIsGone := errors.AsType[*api.UnreachableError](err)
		hostIsGone := api.StatusOf(err) >= http.StatusInternalServerError
		switch {
		case agentIsGone && c.Now().Sub(began) > hostPatience:
			return false, err
		case agentIsGone:
			agentReturned = c.Now()
		case !hostIsGone, !wasConnected, c.Now().Sub(agentReturned) > rejoinPatience:
			return err == nil, nil
		}
		if err := pause.Sleep(ctx); err != nil {
			return false, err
		}
	}
}

// handoverPauses are the waits before the attempts to start a job with Forbid on the next host. The cluster learns of the end
// of the previous run a moment after this command, and would record an earlier start as refused.
var handoverPauses = []time.Duration{250 * time.Millisecond, time.Second, 5 * time.Second}

// startOnHost starts the job on one host. takesOver is set if Forbid makes the start wait for the previous host.
func (c *jobRun) startOnHost(ctx context.Context, node string, reachable, takesOver bool) (start api.Start, err error) {
	pauses := []time.Duration{0}
	if takesOver {
		pauses = handoverPauses
	}
	for _, pause := range pauses {
		if timing.Sleep(ctx, pause) != nil {
			return start, context.Canceled
		}
		start, err = c.startNow(ctx, node, reachable)
		if start.Code != api.StartForbidden {
			break
		}
	}
	return start, err
}

// hasGoneAway reports whether a node is a worker that may be away, and has left since the roll began.
func (c *jobRun) hasGoneAway(ctx context.Context, node string) bool {
	cluster, _ := c.Client.Cluster(ctx) // If the agent cannot be asked, the host has failed.
	return isAway(&cluster, node)
}

// printProgress prints one line between the lines of the runs' output.
func (c *jobRun) printProgress(format string, args ...any) {
	c.output.Lock()
	defer c.output.Unlock()
	c.Printf("%s\n", render.Plain(fmt.Sprintf(format, args...)))
}

// reportRoll names all hosts on which the job has not succeeded, and returns the exit code.
func (c *jobRun) reportRoll(cluster *api.Cluster, hosts []rolledHost, interrupted bool) error {
	var agentErr error
	byResult := make(map[string][]string)
	for _, host := range hosts {
		byResult[host.Result] = append(byResult[host.Result], host.Node)
		agentErr = cmp.Or(agentErr, host.agentErr)
	}
	c.Printf("\n%s succeeded on %d of %s.\n", render.Plain(c.Job), len(byResult[rollSucceeded]), render.Count(len(hosts), "host"))
	for _, line := range [][2]string{{"Failed", rollFailed}, {"Still running", rollRunning}, {"Away", rollAway}, {"Not tried", rollNotTried}} {
		if nodes := byResult[line[1]]; len(nodes) > 0 {
			c.Printf("%s: %s\n", line[0], render.Plain(strings.Join(nodes, ", ")))
		}
	}

	failures := len(byResult[rollFailed])
	untried := byResult[rollNotTried]
	switch {
	case interrupted:
		for _, node := range byResult[rollRunning] {
			c.Hintf("the run continues: %s ends it", shell.Command("cancel", c.Job, "-node", node))
		}
		if len(untried) > 0 {
			c.Hintf("%s", c.continuation(cluster, untried))
		}
		return base.ExitCode(base.ExitInterrupted)
	case agentErr != nil:
		return base.Failf("stopped: %v", agentErr).WithHint("%s", c.continuation(cluster, untried))
	case len(untried) > 0:
		return base.Failf("stopped, because %s failed and -max-failures is %d", render.Count(failures, "host"), c.maxFailures).
			WithHint("%s", c.continuation(cluster, untried))
	case len(byResult[rollAway]) == len(hosts):
		return base.Failf("%s has not run, because all of its hosts are away", c.Job)
	}
	return base.FailedIf(failures > 0)
}

// continuation returns the hint that continues a roll. It omits the values of -set, because they may be secret.
func (c *jobRun) continuation(cluster *api.Cluster, untried []string) string {
	options := []string{"-node", nodeOption(cluster, untried), "-batch", strconv.Itoa(c.batch)}
	if c.maxFailures > 0 {
		options = append(options, "-max-failures", strconv.Itoa(c.maxFailures))
	}
	return "to continue with the untried hosts: " + c.commandLine(options, setOptions(nil, slices.Collect(maps.Keys(c.set))))
}
