package config

import (
	"math"
	"slices"
	"strconv"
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
func (r *fileReader) addDAGs(f *file, section checker, dags *node) {
	if !section.check(dags, listOf("dags", freeValue)) {
		return
	}
	for i, dag := range dags.items {
		c := section.at(step{entry: i + 1})
		known, inherited := splitKeys(dag, dagKeys)
		if !c.check(known, dagKeys) || c.refusesShortRetry(inherited) {
			continue
		}
		if dag.get("schedule") == nil {
			inherited = append(inherited, textEntry("schedule", dag.pos, manualOnly))
		}
		name, tasks := dag.get("name").text, listed(dag.get("tasks"), listOf("", taskKeys)).items
		if slices.ContainsFunc(tasks, firstApproval) {
			start := mappingOf(dag.pos, textEntry("id", dag.pos, startTask), textEntry("command", dag.pos, "exit 0"))
			tasks = append(slices.Clip(tasks), start)
		}
		retain, _ := intOf(dag.get("retainRuns")) // already checked
		for k, task := range r.counted(f, tasks) {
			c := c.at(step{key: "tasks"}, step{entry: k + 1})
			if known, own := splitKeys(task, taskKeys); c.check(known, taskKeys) && !c.refusesShortRetry(own) {
				f.addJob(c, rawJob{own: listed(taskJob(name, task, own, inherited), jobKeys), dag: name, sensor: task.str("type") == "sensor", retain: min(retain, math.MaxInt32)})
			}
		}
	}
}

// refusesShortRetry reports a job's short key for retries among the entries that a DAG or a task passes on.
func (c checker) refusesShortRetry(entries []entry) bool {
	i := slices.IndexFunc(entries, func(e entry) bool { return e.key == "retries" || e.key == "retryDelay" })
	if i >= 0 {
		e := entries[i]
		c.at(step{key: e.key}).fail(e.pos, e.key+" is not valid at this place in dags", "set retries and retryDelaySeconds in each task")
	}
	return i >= 0
}

// firstApproval reports whether a task is an approval without dependencies.
func firstApproval(task *node) bool {
	return task.str("type") == "approval" && len(task.get("dependsOn").elements()) == 0
}

// taskJob makes a job of a task. own and inherited are the keys of the task and of its DAG that are passed on.
func taskJob(dag string, task *node, own, inherited []entry) *node {
	job := mappingOf(task.pos)
	add := func(e entry) {
		if jobKeys.writtenKey(e.key) == nil || job.get(e.key) == nil {
			job.entries = append(job.entries, e)
		}
	}
	add(textEntry("name", task.get("id").pos, dag+"."+task.get("id").text))
	after := taskAfter(dag, task)
	if len(after.items) > 0 {
		add(entry{"after", after.pos, after})
	}
	kind := task.str("type")
	onFailure := node{kind: mapping, pos: task.pos}
	for _, e := range own {
		switch {
		case e.key == "type" && kind == "approval":
			add(textEntry("approval", e.pos, "true"))
		case e.key == "type" && (kind == "sensor" || kind == "command" || kind == "task"):
		case e.key == "onFailure" && kind == "sensor": // only the last attempt of a sensor is a failure
			add(entry{"onPermanentFailure", e.pos, e.value})
		case e.key == "onFailure":
			onFailure = *e.value
		default:
			add(e)
		}
	}
	if onFailure.get("retry") == nil {
		onFailure.entries = append(slices.Clip(onFailure.entries), entry{"retry", task.pos, taskRetry(task, kind == "sensor")})
	}
	add(entry{"onFailure", task.pos, &onFailure})
	if kind == "sensor" { // only the exit code counts
		add(entry{"failsWhen", task.pos, mappingOf(task.pos,
			textEntry("producesStdout", task.pos, "false"), textEntry("producesStderr", task.pos, "false"), textEntry("nonzeroReturn", task.pos, "true"))})
	}
	for _, e := range inherited {
		applies := len(after.items) == 0 || e.key == "clusterPolicy" || e.key == "enabled" || e.key == "nodes"
		if applies && job.get(jobKeys.otherSpelling(e.key)) == nil {
			add(e)
		}
	}
	return job
}

// taskAfter returns the list of the jobs that a task follows.
func taskAfter(dag string, task *node) *node {
	after := &node{kind: list, pos: task.pos}
	if firstApproval(task) {
		after.items = []*node{{pos: task.pos, text: dag + "." + startTask}}
	} else if before := task.get("dependsOn"); before != nil {
		after.pos = before.pos
		for _, id := range before.items {
			after.items = append(after.items, &node{pos: id.pos, text: dag + "." + id.text})
		}
	}
	return after
}

// taskRetry returns the retry section of a task: a constant delay, regardless of defaults.
func taskRetry(task *node, sensor bool) *node {
	number := func(key string, fallback float64) float64 {
		if x, ok := parseSeconds(task.str(key)); ok {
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
	value := func(key string, x float64) entry {
		return textEntry(key, task.pos, strconv.FormatFloat(x, 'f', -1, 64))
	}
	return mappingOf(task.pos,
		value("maximumRetries", most), value("initialDelay", delay), value("maximumDelay", longest), value("backoffMultiplier", growth), value("jitter", jitter),
	)
}
