package agentsim

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
)

type object = map[string]any

// job has the keys of a job, and three of its own: lasts and fails for its command, and absent.
type job object

// edition is a version of the job file, by name.
type edition map[string]job

const (
	leader, prefer, everyNode = "Leader", "PreferLeader", "EveryNode"

	limit    = "db"
	deadline = 4  // seconds
	common   = 30 // seconds; all schedules have its multiples
)

func every(seconds int) string { return fmt.Sprintf("*/%d * * * * * *", seconds) }

func retries(n, delay int) object {
	return object{"retry": object{"maximumRetries": n, "initialDelay": delay, "maximumDelay": delay}}
}

func retriesElsewhere(n, delay int) object {
	onFailure := retries(n, delay)
	onFailure["retry"].(object)["elsewhere"] = true
	return onFailure
}

// addPools spreads some jobs of the first edition, and lets their retries move.
func (e edition) addPools() {
	for _, name := range []string{"all", "forbid", "flaky", "slot-1", "prefer", "prefer-all", "boot", "dump", "left", "right"} {
		e[name]["distribution"] = "spread"
	}
	for _, name := range []string{"flaky", "prefer-all", "boot", "left"} {
		e[name]["onFailure"] = retriesElsewhere(2, 1)
	}
}

func firstEdition() edition {
	e := edition{
		"tick":   {"schedule": every(5), "sla": object{"maxTimeSinceSuccessSeconds": 12}},
		"broken": {"schedule": every(common), "fails": 1, "sla": object{"maxTimeSinceSuccessSeconds": 12}}, // see giveUp
		"all":    {"onMissed": "run-all", "lasts": 1500},
		"once":   {"onMissed": "run-once", "sla": object{"lateAfterSeconds": 8}},
		"forbid": {"concurrencyPolicy": "Forbid", "lasts": 12_000},
		"flaky":  {"onFailure": retries(2, 2), "fails": 2},
		"slot-1": {"uses": []string{limit}, "lasts": 2000},
		"slot-2": {"uses": []string{limit}, "lasts": 1000, "onMissed": "run-all"},

		"prefer":     {"clusterPolicy": prefer, "lasts": 1000},
		"prefer-all": {"clusterPolicy": prefer, "onMissed": "run-all", "onFailure": retries(1, 3), "fails": 3},
		"every":      {"clusterPolicy": everyNode},
		"chameleon":  {},
		"rover":      {},
		"boot":       {"schedule": "@reboot", "onFailure": retries(1, 3), "fails": 2},
		"assets":     {"schedule": every(15)},

		"dump":  {"schedule": every(15), "lasts": 1000},
		"left":  {"after": []string{"dump"}, "onFailure": retries(2, 1), "fails": 3, "lasts": 2000},
		"right": {"after": []string{"dump"}, "fails": 5, "lasts": 500},
		"gate":  {"after": []string{"left", "right"}, "approval": true},
		"seal":  {"after": []string{"gate"}, "absent": true}, // see regroup
		"ship":  {"after": []string{"gate"}},
		"tidy":  {"after": []string{"left", "right"}, "triggerRule": "all_done"},

		"fetch": {"clusterPolicy": prefer, "schedule": every(15), "lasts": 1000},
		"store": {"clusterPolicy": prefer, "after": []string{"fetch"}, "lasts": 1000},
	}
	for _, j := range e {
		if j["after"] == nil && j["schedule"] == nil {
			j["schedule"] = every(10)
		}
		if j["clusterPolicy"] == nil {
			j["clusterPolicy"] = leader
		}
	}
	return e
}

func (e edition) names() []string { return slices.Sorted(maps.Keys(e)) }

// command describes the processes of a job.
func (j job) command() string {
	lasts, _ := j["lasts"].(int)
	fails, _ := j["fails"].(int)
	return fmt.Sprint(lasts, fails, j["uses"] != nil)
}

// file returns the content of the job file.
func (e edition) file() object {
	var list []job
	for _, name := range e.names() {
		j := maps.Clone(e[name])
		if j["absent"] == true {
			continue
		}
		if j["name"] = name; j["approval"] == nil {
			retry, _ := j["onFailure"].(object)
			j["command"], j["onMiss"], j["onFailure"] = j.command(), hook(), hook()
			maps.Copy(j["onFailure"].(object), retry)
		}
		if j["sla"] != nil {
			j["onLate"] = hook()
		}
		if j["schedule"] != nil && j["clusterPolicy"] != prefer && j["startingDeadline"] == nil {
			j["startingDeadline"] = deadline
		}
		maps.DeleteFunc(j, func(key string, value any) bool {
			return value == nil || key == "lasts" || key == "fails" || key == "absent"
		})
		list = append(list, j)
	}
	return object{"jobs": list, "limits": object{limit: 1}}
}

// edit adds an edition in which one key of one job has another value.
func (w *world) edit() {
	e := w.editions[len(w.editions)-1]
	constant := []string{"tick", "broken", "gate", "seal", "boot", "assets"}
	name := pick(w, slices.DeleteFunc(e.names(), func(name string) bool { return slices.Contains(constant, name) })...)
	j := maps.Clone(e[name])
	choices := map[string][]any{
		"lasts":     {0, 300, 2000},
		"onFailure": {nil, retries(2, 1), retries(1, 7)},
		"fails":     {0, 3},
		"uses":      {nil, nil, []string{limit}},
	}
	if j["schedule"] != nil {
		choices["schedule"] = []any{every(10), every(15), every(common)}
		choices["onMissed"] = []any{nil, "run-once", "run-all"}
		choices["concurrencyPolicy"] = []any{nil, "Forbid", "Replace"}
	}
	if j["if"] != nil {
		choices["concurrencyPolicy"] = []any{nil, "Forbid"}
	}
	if len(w.nodes) > 1 {
		choices["nodes"] = []any{nil, []string{"a", "b"}, []string{w.nodes[min(2, w.size-1)].name}}
	}
	if !slices.Contains([]string{"dump", "left", "right", "fetch"}, name) && !w.joinable(name) { // no step follows it
		choices["absent"], choices["enabled"] = []any{nil, true}, []any{nil, false}
	}
	if w.joinable(name) {
		delete(choices, "schedule") // first jobs of a chain have the same
	}
	if w.mixed {
		choices = w.mixedChoices(j)
	}
	key := pick(w, slices.Sorted(maps.Keys(choices))...)
	if j[key] = pick(w, choices[key]...); name == "chameleon" {
		j["clusterPolicy"] = pick(w, leader, prefer, everyNode)
	}
	w.addEdition(name, j)
}

// addEdition adds an edition in which one job has another definition.
func (w *world) addEdition(name string, j job) {
	e := maps.Clone(w.editions[len(w.editions)-1])
	e[name] = j
	w.logf("edition %d: %s is %v", len(w.editions), name, j)
	w.editions = append(w.editions, e)
}

// giveUp removes the job whose alert has been open all the time, or only its sla. That must resolve the alert.
func (w *world) giveUp() {
	j := maps.Clone(w.editions[0]["broken"])
	maps.Copy(j, pick(w, job{"sla": nil}, job{"absent": true}))
	if w.addEdition("broken", j); w.applies {
		w.apply()
	} else {
		w.loadAll("reload")
	}
}

// joinable reports whether a job may become one of several first jobs of a chain.
func (w *world) joinable(name string) bool {
	return w.regroups && slices.Contains([]string{"dump", "assets", "all", "slot-2"}, name)
}

// regroup adds an edition in which a job belongs to another chain, or follows another step.
func (w *world) regroup() {
	name := pick(w, "rover", "rover", "right", "ship")
	j := maps.Clone(w.editions[len(w.editions)-1][name])
	if name == "ship" { // open rounds lack the step before it
		before := pick(w, "gate", "seal")
		w.addEdition("seal", job{"after": []string{"gate"}, "clusterPolicy": leader, "absent": before == "gate"})
		j["after"] = []string{before}
	} else if name == "right" { // the chain gets another name
		j["after"] = pick(w, []string{"dump"}, []string{"dump", "assets"})
	} else if j["after"], j["schedule"] = nil, every(10); w.rand.IntN(3) > 0 {
		j["after"] = pick(w, []string{"dump"}, []string{"tick"}, []string{"all"}, []string{"slot-2"}, []string{"all", "slot-2"}) // some have a backlog
		j["schedule"], j["onMissed"], j["concurrencyPolicy"] = nil, nil, nil
	}
	w.addEdition(name, j)
}

// always reports whether a key of a job has one of some values in all editions.
func (w *world) always(name, key string, values ...any) bool {
	return !slices.ContainsFunc(w.editions, func(e edition) bool {
		return !slices.ContainsFunc(values, func(v any) bool { return reflect.DeepEqual(v, e[name][key]) })
	})
}
