package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// jobs are the same on all nodes: one job of each cluster policy, one for the worker, one that is spread, one that
// outlives its node, and a chain whose branches join.
const jobs = `defaults:
  streamPrefix: ""
jobs: # seven fields in a schedule: the first one is the second
  - name: tick-leader-only
    schedule: "*/5 * * * * * *"
    clusterPolicy: Leader
    command: echo "$YACRON2_JOB_NAME, ${YACRON2_FIRING:+the firing of }${YACRON2_FIRING:-started by hand}"
  - name: tick-prefer-leader
    schedule: "*/5 * * * * * *"
    clusterPolicy: PreferLeader
    command: echo "$YACRON2_JOB_NAME, ${YACRON2_FIRING:+the firing of }${YACRON2_FIRING:-started by hand}"
  - name: tick-every-node
    schedule: "*/5 * * * * * *"
    clusterPolicy: EveryNode
    command: echo "$YACRON2_JOB_NAME, ${YACRON2_FIRING:+the firing of }${YACRON2_FIRING:-started by hand}"
  - name: tick-on-worker
    schedule: "*/5 * * * * * *"
    nodes: [yacron-w]
    command: echo "$YACRON2_JOB_NAME, ${YACRON2_FIRING:+the firing of }${YACRON2_FIRING:-started by hand}"
  - name: tick-spread
    schedule: "*/5 * * * * * *"
    distribution: spread
    command: echo "$YACRON2_JOB_NAME, ${YACRON2_FIRING:+the firing of }${YACRON2_FIRING:-started by hand}"
  - name: backup
    schedule: "* * * * *"
    concurrencyPolicy: Forbid
    lostAfter: 20s
    killTimeout: 1s
    onFailure:
      retry: {maximumRetries: 3, interrupted: true}
    command: |
      for percent in $(seq 0 2 98); do
        kill -0 $PPID || exit 1 # The job dies with its agent, as it would with its machine.
        [ $((percent % 20)) != 0 ] || echo "backup, attempt $YACRON2_ATTEMPT: $percent%"
        sleep 1
      done
      echo "backup, attempt $YACRON2_ATTEMPT: done"
  - name: export-sales
    schedule: "* * * * *"
    command: sleep 3; echo "exported the sales"
  - name: load-orders
    after: export-sales
    command: sleep 8; echo "loaded the orders"
  - name: load-customers
    after: export-sales
    command: sleep 4; echo "loaded the customers"
  - name: build-report
    after: [load-orders, load-customers]
    command: sleep 3; echo "built the report"
`

// writeFiles makes the configuration directories, without a cluster.
func (d *demo) writeFiles() error {
	for i, name := range names {
		dir := filepath.Join(d.dir, name)
		if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(filepath.Join(dir, "config"), 0o700)); err != nil {
			return err
		}
		settings := fmt.Sprintf(`dataDir: %q
shutdownTimeout: 2s
onProblem: {}
web:
  listen: [%q]
  tokens: [{name: demo, scope: admin, value: %s}]
  anonymousScopes: [view]
`, filepath.Join(dir, "data"), d.address(i), d.token)
		for file, content := range map[string]string{"jobs.yaml": jobs, "agent.yaml": settings} {
			if err := os.WriteFile(filepath.Join(dir, "config", file), []byte(content), 0o600); err != nil {
				return err
			}
		}
	}
	return nil
}

// enrol makes the first node a cluster, and lets the others join it once its agent runs.
func (d *demo) enrol(ctx context.Context, node int, out *lineWriter) (err error) {
	address := fmt.Sprintf("127.0.0.1:%d", d.clusterPorts[node])
	options := []string{"-config-dir", filepath.Join(d.dir, names[node], "config"), "-name", names[node], "-advertise", address, "-listen", address}
	if node == 0 {
		out.printf("-- %s: yacron2 cluster init", names[0])
		_, err = d.command(ctx, "", append([]string{"cluster", "init", "-force"}, options...)...)
		return err
	}
	invite := []string{"cluster", "invite", names[node]}
	if node >= voters {
		invite = []string{"cluster", "invite", "-worker", names[node]}
	}
	out.printf("-- %s: yacron2 %s; %s: yacron2 cluster join TOKEN", names[0], strings.Join(invite, " "), names[node])
	token, err := d.command(ctx, "", append(invite, "-address", d.address(0))...)
	if err == nil {
		_, err = d.command(ctx, token, append([]string{"cluster", "join", "-"}, options...)...)
	}
	return err
}

// guide prints suggestions for exploring the running cluster.
func (d *demo) guide(leader string, agents []*agent) string {
	a, b, dir := d.address(0), d.address(1), d.relative(d.dir)
	token := "\n  export YACRON2_HTTP_TOKEN=" + d.token + "   # needed to start jobs, also in the browser"
	return fmt.Sprintf(`
Three voters and a worker run, and %[1]s leads them. Five jobs fire every five seconds:
tick-leader-only and tick-prefer-leader on the leader, tick-spread on the voter that a hash
chooses, tick-on-worker on yacron-w, and tick-every-node on all nodes.
A backup starts each minute, and takes 50 seconds. The chain export-sales also starts each
minute: two of its steps run in parallel, and the last step waits for both.
Their output appears here; the agents' logs are %[5]s/yacron-?/log.

Open the dashboard at %[2]s
The other voters are at %[3]s and %[7]s
The worker is at %[9]s

Try these in another terminal:%[8]s
  %[4]s members -address %[2]s
  %[4]s leader -address %[2]s
  curl -s %[2]s/cluster
  curl -s %[2]s/status
  %[4]s why -address %[2]s tick-leader-only
  %[4]s run -address %[2]s tick-leader-only

Kill the leader during a backup, and query another node:
  kill -9 %[6]d
  %[4]s leader -address %[3]s
  %[4]s members -address %[3]s
  %[4]s why -address %[3]s backup
The new leader takes over at once, and no firing runs twice. After about 40 seconds, it gives
up the interrupted backup and starts attempt 2. Then restart the old leader:
  %[4]s agent -config-dir %[5]s/yacron-a/config

Change a job in %[5]s/yacron-c/config/jobs.yaml. That agent reloads it and then
differs from the other two voters, which keep the majority:
  %[4]s members -address %[7]s

Ctrl-C stops everything.
`, leader, a, b, d.binary, dir, agents[0].pid(), d.address(2), token, d.address(voters))
}
