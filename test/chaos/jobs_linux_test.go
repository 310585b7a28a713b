package chaos

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

// job is a job of the workload.
type job struct {
	judge.Job
	// fails is a shell expression that is not 0 if a run fails. s is the second of the firing, and a the attempt.
	fails    string
	prologue string // the first lines of its command, which run with -e
	script   string // further commands
	tag      string // that selects its Nodes; "" is that of the tagged nodes
	ownGroup bool   // its script runs under timeout(1), which creates a process group of its own
	more     object // further keys
}

// The jobs that the checker acts on.
const (
	tickJob    = "tick"
	brokenJob  = "broken"
	firstStep  = "dump"
	gateStep   = "gate"
	replaceJob = "replace"
	carefulJob = "careful"
	splayedJob = "splayed"
)

var (
	pausedJobs = []string{"paused", "paused-every"}
	manualJobs = []string{"forbid", "forbid", "forbid", "flaky", "slot-1", "slot-1"}
)

const (
	limit     = "db"
	nodeLimit = "cpu"
)

const burstJobs, burstPeriod = 120, 12 * time.Second

// workload returns jobs with all features. Periods divide a minute.
func workload(s setup) []job {
	if s.soak {
		return soakJobs()
	}
	const second = time.Second
	type spec = judge.Job
	jobs := []job{
		{Job: spec{Name: tickJob, Period: 2 * second}},
		{Job: spec{Name: "patient", Period: 3 * second, Deadline: 30 * second, MaxSinceSuccess: 20 * second}},
		{Job: spec{Name: "all", Period: 3 * second, OnMissed: judge.RunAll, Lasts: second / 5}},
		{Job: spec{Name: "once", Period: 4 * second, OnMissed: judge.RunOnce}},
		{Job: spec{Name: "prefer", Period: 2 * second, Policy: judge.PreferLeader, Deadline: 30 * second}},
		{Job: spec{Name: "every", Period: 5 * second, Policy: judge.EveryNode}},
		{Job: spec{Name: "flaky", Period: 6 * second, Retries: 2}, fails: "a <= s / 6 % 4"},
		{Job: spec{Name: "forbid", Period: 3 * second, Forbid: true, Retries: 1, Lasts: 3 * second / 2}, fails: "s % 4 == 1 && a == 1"},
		{Job: spec{Name: replaceJob, Period: 3 * second, Replace: true}, ownGroup: true},
		{Job: spec{Name: carefulJob, Period: 3 * second, OnlyIfLastSucceeded: true}, fails: "s % 12 == 6"},
		{Job: spec{Name: pausedJobs[0], Period: 2 * second, OnMissed: judge.RunAll}},
		{Job: spec{Name: pausedJobs[1], Period: 5 * second, OnMissed: judge.RunAll, Policy: judge.EveryNode}},
		{Job: spec{Name: brokenJob, Period: 4 * second, Broken: true, MaxSinceSuccess: 15 * second}},

		{Job: spec{Name: firstStep, Period: 5 * second, Lasts: second / 5}},
		{Job: spec{Name: "left", After: []string{firstStep}, Retries: 2, Lasts: second / 2}, fails: "s % 15 == 0 && a == 1"},
		{Job: spec{Name: "right", After: []string{firstStep}, Lasts: second / 5}, fails: "s % 20 == 10"},
		{Job: spec{Name: "join", After: []string{"left", "right"}}},
		{Job: spec{Name: "tidy", After: []string{"left", "right"}, AllDone: true}},
		{Job: spec{Name: gateStep, After: []string{firstStep}, Approval: true}},
		{Job: spec{Name: "ship", After: []string{gateStep}}},

		{Job: spec{Name: "pair-1", Period: 6 * second, OnMissed: judge.RunOnce}},
		{Job: spec{Name: "pair-2", Period: 6 * second, OnMissed: judge.RunAll, Lasts: second / 5}},
		{Job: spec{Name: "paired", After: []string{"pair-1", "pair-2"}}},

		{Job: spec{Name: "slot-1", Period: 4 * second, Uses: limit, Lasts: second / 2}},
		{Job: spec{Name: "slot-2", Period: 6 * second, Uses: limit, Lasts: second / 2, OnMissed: judge.RunAll}},
	}
	if !s.single() {
		jobs = append(jobs, job{Job: spec{Name: "pinned", Period: 3 * second, Nodes: tagged}},
			job{Job: spec{Name: "pinned-every", Period: 6 * second, Nodes: tagged, Policy: judge.EveryNode}})
	}
	// The runs of this job always overlap, and its missed firings must still be caught up. Clusters omit the job, because
	// their outages last longer, and catching up would take minutes.
	if s.single() && s.Pipeline {
		jobs = append(jobs, job{Job: spec{Name: "overlapping", Period: 2 * second, OnMissed: judge.RunAll, Lasts: 3 * second}})
	}
	if s.hasWorkers() {
		jobs = pinToWorkers(jobs)
	}
	jobs = append(jobs, job{Job: spec{Name: "hopeless", Period: 10 * second, Retries: 2, FinalCode: 2}, fails: "a"})
	if !s.Deploys { // The delay depends on the name of the host.
		jobs = append(jobs, job{Job: spec{Name: splayedJob, Period: 6 * second, Policy: judge.EveryNode, Splay: 4 * second, Deadline: 9 * second}})
	}
	// Only its host reports the lost runs of a Local job, so that needs its disk.
	if !s.single() && !s.losesDisks() && !s.Volatile {
		jobs = append(jobs, job{Job: spec{Name: "local", Period: 4 * second, Policy: judge.EveryNode, Local: true, Nodes: []string{"b"}}})
	}
	if s.gossip() {
		jobs = append(jobs, needyJob())
	}
	if s.Confined != nil {
		jobs = s.pinToConfined(jobs)
	}
	if !s.single() {
		jobs = append(jobs, poolJobs(s)...)
	}
	if s.hasNodeLimit() {
		jobs = append(jobs, heavyJobs(s)...)
	}
	if s.edit {
		jobs = append(jobs, job{Job: spec{Name: movingJob, Joins: firstStep, Period: 5 * second, OnMissed: judge.RunAll, Lasts: second / 5}})
	}
	if s.rename {
		jobs = append(jobs, job{Job: spec{Name: longJob, Period: 2 * second, Forbid: true, Lasts: 9 * second / 2}})
	}
	if s.MinGrace > 0 {
		jobs = append(jobs, stuckJobs()...)
	}
	if s.hasScript() {
		jobs = append(jobs, scriptedJob())
	}
	if s.hang {
		jobs = append(jobs, jobWithLock())
	}
	if s.clock {
		jobs = slices.DeleteFunc(jobs, s.followsOneClock)
	}
	for i := 0; s.burst && i < burstJobs; i++ {
		jobs = append(jobs, job{Job: spec{Name: fmt.Sprint("burst-", i), Period: burstPeriod, Forbid: i%2 == 0}, fails: fmt.Sprint("s == ", i)})
	}
	for i := range jobs {
		j := &jobs[i]
		j.Policy, j.Deadline = cmp.Or(j.Policy, judge.Leader), cmp.Or(j.Deadline, 5*second)
	}
	return jobs
}

// hasNodeLimit reports whether all agents can record the runs that outlive them.
func (s setup) hasNodeLimit() bool { return !s.soak && !s.Volatile && !s.hasDisks() }

// heavyJobs returns two jobs that are due together, and compete for the one slot of a node.
func heavyJobs(s setup) (jobs []job) {
	for _, name := range []string{"heavy-1", "heavy-2"} {
		j := job{Job: judge.Job{Name: name, Period: 10 * time.Second, Uses: nodeLimit, Lasts: time.Second / 2}}
		if s.Confined != nil {
			j.tag, j.Nodes = confinedTag, confinedNodes
		}
		jobs = append(jobs, j)
	}
	return jobs
}

// The agent's environment, which its jobs inherit, names the node and the directory with these files.
const (
	nodeVariable = "CHAOS_NODE"
	dirVariable  = "CHAOS_DIR"

	journalFile = "journal"
	mendedFile  = "mended" // broken jobs succeed once it exists
	crashFile   = "crash-" // followed by a node's name: the next job there kills the process with the ID in it
)

// command returns the job's script, which records its end even after a failure. A short echo is a single write, so lines of the journal do not interleave.
func (j job) command() string {
	script := j.prologue + "set +e\n" + `cd "$` + dirVariable + `"
f=${YACRON2_FIRING:--}; a=$YACRON2_ATTEMPT; s=0
echo "start $YACRON2_RUN_ID $(date +%s%N) ` + j.Name + ` $f $a $` + nodeVariable + `
token $YACRON2_RUN_ID ${YACRON2_FENCING_TOKEN:-0}" >>` + journalFile + `
{ read -r agent <` + crashFile + `$` + nodeVariable + ` && kill -9 "$agent"; } 2>/dev/null
[ "$f" = - ] || { s=${f##*:}; s=$((1${s%Z} - 100)); }
code=$((` + cmp.Or(j.fails, "0") + `))
`
	if j.script != "" {
		script += j.script + "\n"
	}
	if j.Broken {
		script += "[ -e " + mendedFile + " ] || code=1\n"
	}
	if j.Lasts > 0 {
		script += fmt.Sprintf("sleep %g\n", j.Lasts.Seconds())
	}
	end := `echo "end $YACRON2_RUN_ID $(date +%s%N) $code" >>` + journalFile + "; exit $code"
	if j.Replace { // Manual runs and every fourth firing hang. They end slowly, so that a run that does not wait overlaps them.
		script += fmt.Sprintf(`trap 'trap "" TERM; sleep 0.3; code=%d; %s' TERM
[ $((s %% 12)) != 0 ] || { sleep %g & wait; }
trap "" TERM
`, judge.Terminated, end, judge.Hang.Seconds())
	}
	if j.ownGroup { // Without the redirection, the open pipes would make the agent wait for the script.
		return "timeout 1h sh -c '" + strings.ReplaceAll(script+end, "'", `'\''`) + "' >/dev/null 2>&1; exit $?"
	}
	return script + end
}

type object = map[string]any

// keys returns the job's configuration, with hook as the value of all its hooks.
func (j job) keys(hook object) object {
	keys := object{"name": j.Name, "clusterPolicy": j.Policy}
	set := func(condition bool, key string, value any) {
		if condition {
			keys[key] = value
		}
	}
	onFailure := object{"report": hook["report"]}
	if j.Retries > 0 {
		delay := judge.RetryDelay.Seconds()
		retry := object{"maximumRetries": j.Retries, "initialDelay": delay, "maximumDelay": delay, "backoffMultiplier": 1}
		if j.Retries == judge.Forever { // Its runs are rare, so that a crash seldom gives it another problem.
			retry["maximumRetries"], retry["initialDelay"], retry["maximumDelay"] = -1, 15, 15
		}
		if j.FinalCode != 0 {
			retry["exceptCodes"] = []int{j.FinalCode}
		}
		if j.Elsewhere {
			retry["elsewhere"] = true
		}
		onFailure["retry"] = retry
	}
	set(j.Period > 0, "schedule", fmt.Sprintf("*/%g * * * * * *", j.Period.Seconds()))
	set(j.Period > 0, "startingDeadline", (j.Deadline - j.Splay).Seconds())
	set(j.Splay > 0, "splay", j.Splay.Seconds())
	set(j.Local, "clusterPolicy", "Local")
	set(j.Spread, "distribution", "spread")
	set(j.OnMissed != "", "onMissed", j.OnMissed)
	set(j.Forbid, "concurrencyPolicy", "Forbid")
	set(j.Replace, "concurrencyPolicy", "Replace")
	set(j.OnlyIfLastSucceeded, "onlyIfLastSucceeded", true)
	set(j.Uses != "", "uses", []string{j.Uses})
	set(!j.Local && j.Nodes != nil, "nodes", []string{cmp.Or(j.tag, tag)})
	set(j.After != nil, "after", j.After)
	set(j.AllDone, "triggerRule", "all_done")
	set(j.Approval, "approval", true)
	set(!j.Approval && j.more["script"] == nil, "command", j.command())
	set(!j.Approval, "onFailure", onFailure)
	set(!j.Approval, "onSuccess", hook)
	set(!j.Approval, "onMiss", hook)
	set(j.MaxSinceSuccess > 0, "sla", object{"maxTimeSinceSuccessSeconds": j.MaxSinceSuccess.Seconds()})
	set(j.MaxSinceSuccess > 0, "onLate", hook)
	maps.Copy(keys, j.more)
	return keys
}

// jobsFile returns a configuration file with the shared jobs. extra adds one that changes only the job-set ID.
func (s setup) jobsFile(jobs []job, e *judge.Evidence, hook object, extra bool) string {
	list := slices.Concat(s.pipelineJobs(), s.backfilledJobs(), s.repairedJobs(), s.jobsWithParts())
	for _, j := range jobs {
		if !j.Local {
			list = append(list, j.keys(hook))
		}
	}
	if extra {
		list = append(list, object{"name": extraJob, "schedule": "0 0 1 1 *", "command": "true"})
	}
	limits := object{}
	for name, slots := range e.Limits {
		limits[name] = slots
	}
	for name, slots := range e.NodeLimits {
		limits[name] = object{"perNode": slots}
	}
	return toJSON(object{"jobs": list, "limits": limits})
}

func toJSON(v any) string {
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		panic(err) // only plain values are passed
	}
	return b.String()
}

// readJournal returns the runs that the jobs have logged, by start time.
func readJournal(path string) ([]judge.Run, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var runs []judge.Run
	index := map[string]int{}
	for line := range strings.Lines(string(data)) {
		var r judge.Run
		var at int64
		var firing, source, value string
		if !strings.HasSuffix(line, "\n") {
			break // still being written
		}
		if _, err := fmt.Sscanf(line, "end %s %d %d\n", &r.ID, &at, &r.Exit); err == nil {
			started := &runs[index[r.ID]]
			started.End, started.Exit = time.Unix(0, at).UTC(), r.Exit
			continue
		}
		if _, err := fmt.Sscanf(line, "token %s %d\n", &r.ID, &r.Token); err == nil {
			runs[index[r.ID]].Token = r.Token
			continue
		}
		if _, err := fmt.Sscanf(line, "got %s %s %s\n", &r.ID, &source, &value); err == nil {
			step := &runs[index[r.ID]]
			if step.Received == nil {
				step.Received = map[string]string{}
			}
			step.Received[source] = value
			continue
		}
		if _, err := fmt.Sscanf(line, "start %s %d %s %s %d %s\n", &r.ID, &at, &r.Job, &firing, &r.Attempt, &r.Node); err != nil {
			return nil, fmt.Errorf("%s: line %q: %w", path, line, err)
		}
		if firing != "-" {
			if r.Firing, err = time.Parse(time.RFC3339, firing); err != nil {
				return nil, fmt.Errorf("%s: line %q: %w", path, line, err)
			}
		}
		r.Start, index[r.ID] = time.Unix(0, at).UTC(), len(runs)
		runs = append(runs, r)
	}
	slices.SortStableFunc(runs, func(a, b judge.Run) int { return a.Start.Compare(b.Start) })
	return runs, nil
}
