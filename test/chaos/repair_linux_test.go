package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// The rules about the other jobs do not allow repairs, so the repaired job has its own journal.

const (
	repairJournal = "repair-journal"
	outageFile    = "outage" // the repaired job fails while it exists
	// outageTime is how long that file exists, and how long it is then absent.
	outageTime = 2 * judge.RepairedPeriod
	// repairTime is how long the command may run before it is killed.
	repairTime = 10 * time.Second
)

// hasRepairs reports whether a setup has the repaired job. Its rules make no exception for records that were lost with a
// disk, and the command cannot reach an agent in a network namespace.
func (s setup) hasRepairs() bool { return s.Pipeline && !s.losesDisks() && !s.packets }

// repairedJobs returns the job that the checker repairs, if a setup has it.
func (s setup) repairedJobs() []object {
	if !s.hasRepairs() {
		return nil
	}
	command := fmt.Sprintf(`set +e; cd "$%s"
log() { echo "$1 $YACRON2_RUN_ID $(date +%%s%%N) $2" >>%s; }
log start "$YACRON2_JOB_NAME $YACRON2_FIRING $YACRON2_ATTEMPT $%s"
sleep 0.2; [ ! -e %s ]; code=$?
log end $code; exit $code`, dirVariable, repairJournal, nodeVariable, outageFile)
	return []object{{
		"name": judge.RepairedJob, "clusterPolicy": judge.Leader, "command": command,
		"schedule": fmt.Sprintf("*/%g * * * * * *", judge.RepairedPeriod.Seconds()), "startingDeadline": 5,
	}}
}

// startRepairs lets the job fail from time to time until the faults end, and keeps repairing it through two nodes at once.
func (r *run) startRepairs() {
	binary, from := testcluster.Binary(r.t), now().Truncate(time.Second).Format(time.RFC3339)
	r.mark(outageFile)
	r.background.Go(func() { r.every(outageTime, r.toggleOutage) })
	r.background.Go(func() {
		turn := 0
		r.every(3*time.Second, func() {
			r.collectOrders()
			isHealed := r.isHealed()
			args := []string{"repair", judge.RepairedJob, "-auto-approve", "-detach", "-format=json", "-from", from, fmt.Sprint("-lost=", isHealed)}
			ctx, cancel := context.WithTimeout(r.ctx, repairTime)
			defer cancel()
			var commands sync.WaitGroup
			nodes := r.operable(r.setup.Nodes)
			if len(nodes) > 0 {
				dismissNewest(ctx, nodes[turn%len(nodes)].Client)
			}
			for i := 0; i < 2 && len(nodes) > 0; i++ {
				turn++
				n, cmd := nodes[turn%len(nodes)], exec.CommandContext(ctx, binary, args...)
				cmd.Env = append(os.Environ(), "YACRON2_HTTP_ADDR="+n.Client.Address())
				commands.Go(func() {
					var report struct{ Order *api.Order }
					output, _ := cmd.Output() // The node may be failing, or the plan may leave firings alone.
					if json.Unmarshal(output, &report) == nil && report.Order != nil && !isHealed {
						r.withEvidence(func(e *judge.Evidence) {
							e.Orders = append(e.Orders, judge.Order{Host: r.setup.nodeOf(n.NodeName), Last: *report.Order})
						})
					}
				})
			}
			commands.Wait()
		})
	})
}

// collectOrders asks the nodes about the orders whose end the checker has not seen yet.
func (r *run) collectOrders() {
	var orders []judge.Order
	r.withEvidence(func(e *judge.Evidence) { orders = slices.Clone(e.Orders) })
	for i, o := range orders {
		nodes := r.operable([]string{o.Host})
		if len(nodes) == 0 || o.IsGone || len(o.Last.Results) == o.Last.Total {
			continue
		}
		ctx, cancel := context.WithTimeout(r.ctx, time.Second)
		answer, err := nodes[0].Client.Order(ctx, api.OrderQuery{ID: o.Last.ID})
		cancel()
		if o.IsGone = api.StatusOf(err) == http.StatusNotFound; err == nil {
			o.Last = answer
		}
		r.withEvidence(func(e *judge.Evidence) { e.Orders = slices.Replace(slices.Clone(e.Orders), i, i+1, o) }) // A snapshot may share the list.
	}
}

// dismissNewest dismisses the newest firing that the checker does not want to repair, if that firing is undone.
func dismissNewest(ctx context.Context, client *api.Client) {
	firing := now().Truncate(judge.RepairedPeriod)
	for !judge.IsDismissed(firing) {
		firing = firing.Add(-judge.RepairedPeriod)
	}
	at := firing.Format(time.RFC3339)
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	plan, _ := client.RepairPlan(ctx, api.RepairQuery{Jobs: []string{judge.RepairedJob}, From: at, To: at}) // The node may be failing.
	for _, d := range plan.Dismissals {
		d.Note = "not needed"
		_ = client.Dismiss(ctx, d) // The firing is repaired instead.
	}
}

// dismissUndone does what an operator must do to end the problem of a job with onMissed: run-all whose firings the faults have left
// undone. The rules check that these firings have not succeeded, and that the problem then ends.
func (r *run) dismissUndone(ctx context.Context, n *testcluster.Node, job string) {
	plan, _ := n.Client.RepairPlan(ctx, api.RepairQuery{Jobs: []string{job}}) // The problem stays after an error.
	r.withEvidence(func(e *judge.Evidence) {
		for _, w := range plan.Work {
			for _, f := range w.Firings {
				e.Undone = append(e.Undone, judge.UndoneFiring{Job: firstName(w.Steps[0]), Host: r.setup.nodeOf(w.Host), Firing: f.Firing.Time})
			}
		}
	})
	for _, d := range plan.Dismissals {
		d.Note = "not needed"
		_ = n.Client.Dismiss(ctx, d) // The next pass tries again.
	}
}

// collectStandings asks the voters in turn what has become of the firings of the repaired job.
func (r *run) collectStandings(pass int) {
	var firings []time.Time
	r.withEvidence(func(e *judge.Evidence) { firings = e.RepairedFirings() })
	standings, nodes := make(map[int64]judge.NodeStanding), r.operable(r.setup.Nodes)
	for i, firing := range firings {
		n := nodes[(pass+i)%len(nodes)]
		ctx, cancel := context.WithTimeout(r.ctx, 10*time.Second)
		why, _ := n.Client.AllNodes().Why(ctx, judge.RepairedJob, firing) // An empty standing is a finding.
		cancel()
		said := judge.NodeStanding{Node: n.NodeName}
		if len(why.Standings) == 1 {
			said.Standing = why.Standings[0].Standing
		}
		standings[firing.Unix()] = said
	}
	r.withEvidence(func(e *judge.Evidence) { e.Standings = standings })
}

// collectGaps asks the voters which firings of the repaired job they leave alone because of a gap in their records.
func (r *run) collectGaps() {
	query := api.RepairQuery{Jobs: []string{judge.RepairedJob}, Lost: true}
	r.withEvidence(func(e *judge.Evidence) { query.From = e.From.Truncate(time.Second).Format(time.RFC3339) })
	inGaps := make(map[string][]judge.FiringRange)
	for _, n := range r.operable(r.setup.Nodes) {
		ctx, cancel := context.WithTimeout(r.ctx, 10*time.Second)
		plan, _ := n.Client.RepairPlan(ctx, query) // After an error, the node excuses no firing.
		cancel()
		for _, w := range plan.Work {
			if strings.Contains(w.Reason, "a gap in this node's records") {
				inGaps[n.NodeName] = append(inGaps[n.NodeName], judge.FiringRange{First: w.First.Time, Last: w.Last.Time})
			}
		}
	}
	r.withEvidence(func(e *judge.Evidence) { e.InGaps = inGaps })
}

func (r *run) toggleOutage() {
	if wasAbsent := os.Remove(r.file(outageFile)) != nil; wasAbsent && !r.isHealed() {
		if err := os.WriteFile(r.file(outageFile), nil, 0o600); err != nil {
			r.t.Error(err)
		}
	}
}

func (r *run) isHealed() (isHealed bool) {
	r.withEvidence(func(e *judge.Evidence) { isHealed = !e.Healed.IsZero() })
	return isHealed
}

// checkRepairedJobHasRun fails the test if the rules about repairs have had nothing to judge.
func checkRepairedJobHasRun(t *testing.T, s setup, e *judge.Evidence) {
	if s.hasRepairs() && len(e.Repaired) == 0 {
		t.Errorf("the job %s has never run", judge.RepairedJob)
	}
	interrupted := slices.DeleteFunc(slices.Clone(e.Orders), func(o judge.Order) bool {
		return !slices.ContainsFunc(e.Faults, func(f judge.Fault) bool {
			endsAgent := f.Kind == judge.Kill || f.Kind == judge.Stop
			return endsAgent && slices.Contains(f.Nodes, o.Host) && f.From.After(o.Last.CreatedAt.Time) && f.From.Before(o.Last.EndedAt.Time)
		})
	})
	t.Logf("%d of %d orders have outlived their agent", len(interrupted), len(e.Orders))
}
