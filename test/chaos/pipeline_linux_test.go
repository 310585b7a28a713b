package chaos

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// The pipeline is a chain that polls, and passes random values between nodes. The checker repeats its rounds, which the
// rules about the other jobs do not allow, so the pipeline has its own journal.

const (
	pipelineJournal = "pipeline-journal"
	pipelinePeriod  = 6 * time.Second
)

// pipelineJobs returns the jobs of the pipeline, if a setup has it.
func (s setup) pipelineJobs() []object {
	if !s.Pipeline {
		return nil
	}
	await := pipelineJob(judge.AwaitJob, `[ $((s % 12)) != 0 ] || [ $YACRON2_ATTEMPT -gt 2 ]`)
	await["schedule"] = fmt.Sprintf("*/%g * * * * * *", pipelinePeriod.Seconds())
	await["poll"] = object{"every": 1, "for": 5}
	load := pipelineJob(judge.LoadJob, `sleep 0.2; [ $((s % 24)) != 6 ] || [ $YACRON2_ATTEMPT -gt 1 ]`, judge.AwaitJob)
	load["onFailure"] = object{"retry": object{"maximumRetries": 1, "initialDelay": judge.RetryDelay.Seconds()}}
	announce := pipelineJob(judge.AnnounceJob, `[ $((s % 18)) != 0 ] || ! mkdir "failed-$YACRON2_FIRING" 2>/dev/null`, judge.AwaitJob, judge.LoadJob)

	jobs := []object{await, load, announce}
	switch {
	case s.Confined != nil: // A confined worker gets a chain only if all of its jobs select the worker.
		for _, j := range jobs {
			j["nodes"], j["distribution"] = []string{tag}, "spread"
		}
	case !s.single():
		load["nodes"] = []string{tag}
	}
	return jobs
}

// pipelineJob returns a job that follows its sources, and succeeds if the shell command check does. s is the second of
// the firing.
func pipelineJob(name, check string, sources ...string) object {
	lines := []string{"start $YACRON2_RUN_ID $(date +%s%N) " + name + " $YACRON2_FIRING $YACRON2_ATTEMPT $" + nodeVariable}
	var parameters []object
	for _, source := range sources {
		parameters = append(parameters, object{"name": "OF_" + source, "from": source, "default": "nothing"})
		lines = append(lines, fmt.Sprintf("got $YACRON2_RUN_ID %[1]s $OF_%[1]s", source))
	}
	j := object{"name": name, "command": `set +e; cd "$` + dirVariable + `"
echo "` + strings.Join(lines, "\n") + `" >>` + pipelineJournal + `
s=${YACRON2_FIRING##*:}; s=$((1${s%Z} - 100))
echo "OF_` + name + `=$YACRON2_RUN_ID" >>"$YACRON2_OUTPUT"
` + check + `; code=$?
echo "end $YACRON2_RUN_ID $(date +%s%N) $code" >>` + pipelineJournal + "; exit $code"}
	if sources != nil {
		j["after"], j["parameters"] = sources[len(sources)-1:], parameters
	}
	return j
}

// repairPipeline keeps repeating the rounds of the pipeline that have stopped, through changing nodes.
func (r *run) repairPipeline() {
	turn := 0
	r.every(2*time.Second, func() {
		runs, err := readJournal(r.file(pipelineJournal))
		if err != nil {
			r.t.Error(err)
		}
		for _, first := range judge.UnfinishedRounds(runs) {
			if nodes := r.operable(r.setup.Nodes); len(nodes) > 0 {
				turn++
				r.repairRound(nodes[turn%len(nodes)], first.Firing)
			}
		}
	})
}

// repairRound does what "chain retry" does. In some rounds it also repeats a source that has succeeded.
func (r *run) repairRound(n *testcluster.Node, round time.Time) {
	ctx, cancel := context.WithTimeout(r.ctx, 3*time.Second)
	defer cancel()
	chain, _ := n.Client.Chain(ctx, judge.AwaitJob, round) // after an error it has no steps
	i := slices.IndexFunc(chain.Steps, func(s api.Step) bool { return s.State != api.StepSucceeded })
	if i < 0 || !slices.Contains([]string{api.StepFailed, api.StepLost, api.StepMissed, api.StepBlocked}, chain.Steps[i].State) {
		return
	}
	job := chain.Steps[i].Name
	if job == judge.AnnounceJob && round.Second()%36 == 0 {
		job = judge.LoadJob
	}
	if _, err := n.Client.RepeatJobs(ctx, round, job); api.StatusOf(err) == http.StatusBadRequest { // The node lacks the values.
		_, _ = n.Client.RepeatJobs(ctx, round, judge.AwaitJob) // The next turn tries again.
	}
}

// logPipeline says how much the rules about the pipeline have had to judge.
func logPipeline(t *testing.T, runs []judge.Run) {
	var values, betweenNodes int
	nodeOf := map[string]string{}
	for _, r := range runs {
		nodeOf[r.ID] = r.Node
		for _, id := range r.Received {
			values++
			if nodeOf[id] != r.Node {
				betweenNodes++
			}
		}
	}
	t.Logf("the pipeline had %d runs, and passed on %d values, %d of them between nodes", len(runs), values, betweenNodes)
}
