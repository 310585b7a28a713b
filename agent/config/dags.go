package config

import (
	"math"
	"slices"
	"strconv"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// The successor's section `dags` is translated here: each task becomes a job named DAG.TASK. Keys that jobs
// have too, and unknown ones, are passed on and checked as keys of a job.

const (
	// manualOnly is the schedule of a DAG without one.
	manualOnly = "0 0 1 1 * 2099"
	// startTask is added before approvals that depend on nothing, because a round starts with a run.
	startTask = "_start"
)

// The keys that are translated.
var (
	dagKeys  = object("", text("name").need(), integer("retainRuns").from(0), listOf("tasks", anything("")).need())
	taskKeys = object("", text("id").need(), listOf("dependsOn", text("")),
		integer("retries").from(0), duration("retryDelaySeconds").from(0),
		duration("pokeIntervalSeconds").positive(), duration("pokeTimeoutSeconds").from(0), duration("pokeJitterSeconds").from(0))
)

// addDAGs adds the tasks of a `dags` section to a file as jobs.
func (r *fileReader) addDAGs(f *file, section checker, dags *tree.Node) {
	if !section.check(dags, listOf("dags", freeValue)) {
		return
	}
	for i, dag := range dags.Items {
		c := section.at(step{entry: i + 1})
		known, inherited := splitKeys(dag, dagKeys)
		if !c.check(known, dagKeys) || c.refusesShortRetry(inherited) {
			continue
		}
		if dag.Get("schedule") == nil {
			inherited = append(inherited, tree.TextEntry("schedule", dag.Pos, manualOnly))
		}
		name, tasks := dag.Get("name").Text, listed(dag.Get("tasks"), listOf("", taskKeys)).Items
		if slices.ContainsFunc(tasks, firstApproval) {
			start := tree.MappingOf(dag.Pos, tree.TextEntry("id", dag.Pos, startTask), tree.TextEntry("command", dag.Pos, "exit 0"))
			tasks = append(slices.Clip(tasks), start)
		}
		retain, _ := intOf(dag.Get("retainRuns")) // already checked
		for k, task := range r.counted(f, tasks) {
			c := c.at(step{key: "tasks"}, step{entry: k + 1})
			if known, own := splitKeys(task, taskKeys); c.check(known, taskKeys) && !c.refusesShortRetry(own) {
				f.addJob(c, rawJob{own: listed(taskJob(name, task, own, inherited), jobKeys), dag: name, sensor: task.Str("type") == "sensor", retain: min(retain, math.MaxInt32)})
			}
		}
	}
}

// refusesShortRetry records an error, and returns true, if the entries that a DAG or a task passes on to its jobs contain the
// key retries or retryDelay.
func (c checker) refusesShortRetry(entries []tree.Entry) bool {
	i := slices.IndexFunc(entries, func(e tree.Entry) bool { return e.Key == "retries" || e.Key == "retryDelay" })
	if i >= 0 {
		e := entries[i]
		c.at(step{key: e.Key}).fail(e.Pos, e.Key+" is not valid at this place in dags", "set retries and retryDelaySeconds in each task")
	}
	return i >= 0
}

// firstApproval reports whether a task is an approval without dependencies.
func firstApproval(task *tree.Node) bool {
	return task.Str("type") == "approval" && len(task.Get("dependsOn").Elements()) == 0
}

// taskJob makes a job of a task. own and inherited are the keys of the task and of its DAG that are passed on.
func taskJob(dag string, task *tree.Node, own, inherited []tree.Entry) *tree.Node {
	job := tree.MappingOf(task.Pos)
	add := func(e tree.Entry) {
		if jobKeys.writtenKey(e.Key) == nil || job.Get(e.Key) == nil {
			job.Entries = append(job.Entries, e)
		}
	}
	add(tree.TextEntry("name", task.Get("id").Pos, dag+"."+task.Get("id").Text))
	after := taskAfter(dag, task)
	if len(after.Items) > 0 {
		add(tree.Entry{Key: "after", Pos: after.Pos, Value: after})
	}
	kind := task.Str("type")
	onFailure := tree.Node{Kind: tree.Mapping, Pos: task.Pos}
	for _, e := range own {
		switch {
		case e.Key == "type" && kind == "approval":
			add(tree.TextEntry("approval", e.Pos, "true"))
		case e.Key == "type" && (kind == "sensor" || kind == "command" || kind == "task"):
		case e.Key == "onFailure" && kind == "sensor": // only the last attempt of a sensor is a failure
			add(tree.Entry{Key: "onPermanentFailure", Pos: e.Pos, Value: e.Value})
		case e.Key == "onFailure":
			onFailure = *e.Value
		default:
			add(e)
		}
	}
	if onFailure.Get("retry") == nil {
		onFailure.Entries = append(slices.Clip(onFailure.Entries), tree.Entry{Key: "retry", Pos: task.Pos, Value: taskRetry(task, kind == "sensor")})
	}
	add(tree.Entry{Key: "onFailure", Pos: task.Pos, Value: &onFailure})
	if kind == "sensor" { // only the exit code counts
		add(tree.Entry{Key: "failsWhen", Pos: task.Pos, Value: tree.MappingOf(task.Pos,
			tree.TextEntry("producesStdout", task.Pos, "false"), tree.TextEntry("producesStderr", task.Pos, "false"), tree.TextEntry("nonzeroReturn", task.Pos, "true"))})
	}
	for _, e := range inherited {
		applies := len(after.Items) == 0 || e.Key == "clusterPolicy" || e.Key == "enabled" || e.Key == "nodes"
		if applies && job.Get(jobKeys.otherSpelling(e.Key)) == nil {
			add(e)
		}
	}
	return job
}

// taskAfter returns the list of the jobs that a task follows.
func taskAfter(dag string, task *tree.Node) *tree.Node {
	after := &tree.Node{Kind: tree.List, Pos: task.Pos}
	if firstApproval(task) {
		after.Items = []*tree.Node{{Pos: task.Pos, Text: dag + "." + startTask}}
	} else if before := task.Get("dependsOn"); before != nil {
		after.Pos = before.Pos
		for _, id := range before.Items {
			after.Items = append(after.Items, &tree.Node{Pos: id.Pos, Text: dag + "." + id.Text})
		}
	}
	return after
}

// taskRetry returns the retry section of a task: a constant delay, regardless of defaults.
func taskRetry(task *tree.Node, sensor bool) *tree.Node {
	number := func(key string, fallback float64) float64 {
		if x, ok := parseSeconds(task.Str(key)); ok {
			return x
		}
		return fallback
	}
	most, delay, jitter := number("retries", 0), number("retryDelaySeconds", 0), 0.0
	if sensor {
		interval := number("pokeIntervalSeconds", 60)
		spread := min(number("pokeJitterSeconds", 0), interval)
		most = min(math.Floor(number("pokeTimeoutSeconds", -interval)/interval), math.MaxInt32)
		delay, jitter = interval+spread, 2*spread/(interval+spread) // jitter only shortens a delay
	}
	longest, growth := max(delay, 0.001), 1.0
	if most == 0 {
		delay, longest, growth = 1, 300, 2 // the built-in values, for the same job-set ID as a job without retries
	}
	value := func(key string, x float64) tree.Entry {
		return tree.TextEntry(key, task.Pos, strconv.FormatFloat(x, 'f', -1, 64))
	}
	return tree.MappingOf(task.Pos,
		value("maximumRetries", most), value("initialDelay", delay), value("maximumDelay", longest), value("backoffMultiplier", growth), value("jitter", jitter),
	)
}
