package config

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// This file translates keys of yacron2 1.2.10 and its successor, cronstable, and gives hints for
// unsupported ones.

// onProblemHint is for the keys under which other programs configure their alerts.
const onProblemHint = "to be told about problems, write notify at the top level; onProblem.routes has separate receivers for some jobs"

// migrationHints maps unsupported keys, as parent.key, to a migration hint. "jobs" also covers defaults.
var migrationHints = map[string]string{
	"jobs.concurrencyScope":      "remove this key: with an elected leader, overlap covers the previous leader's runs too",
	"jobs.priority":              "write either nice, such as nice: 10, or one of idle, below-normal, normal, above-normal and high",
	"jobs.monitorResources":      "remove this key: the history records the CPU time and memory of each run",
	"jobs.archiveOutput":         "remove this key: with a dataDir, all captured output is stored",
	"jobs.redactArchivedSecrets": "remove this key: secrets are masked unless maskSecrets is false",
	"jobs.expand":                "write a task for each element, or one task whose command loops over the elements",
	"jobs.type":                  "write command, sensor or approval",
	"jobs.secrets":               "list each secret under env: {NAME: {fromFile: PATH}}",
	"jobs.stateAllowedScopes":    "remove this key, and let the job keep its data in files",
	"jobs.pool":                  "write uses: [NAME] in the job, and limits: {NAME: SLOTS} at the top level",
	"jobs.poolSlots":             "remove this key: a run always takes exactly one slot of each limit that the job uses",
	"jobs.queuePriority":         "remove this key: jobs wait for a slot in order of their due time",
	"jobs.queueTimeout":          "remove it",
	"report.push":                "use webhook, mail or shell",
	"report.eventlog":            "use webhook, mail or shell",
	"shell.timeout":              "remove this key: a report's command may run for 60 seconds",

	"mcp":   "remove this key, and use the HTTP API",
	"push":  "remove this key, and report with webhook, mail or shell",
	"pools": "write limits: {NAME: SLOTS} at the top level, and uses: [NAME] in the jobs",

	"alerts":        onProblemHint,
	"notifications": onProblemHint,

	"state.maxRunsPerJob":      "write history: {maxAge: 90d, maxSize: 1G}",
	"state.jobApi":             "remove this key, and let jobs keep their data in files",
	"state.topology":           "remove this key: each node has its own dataDir",
	"state.deploymentId":       "remove this key: each node has its own dataDir",
	"state.onStoreUnavailable": "remove it",
	"state.gcGraceSeconds":     "remove it",
	"state.maxOpsPerSecond":    "remove it",
	"state.slotTtlSeconds":     "remove it",

	"web.allowedOrigins":    "remove this key: the API rejects changes that come from other websites",
	"web.nodeHistory":       "remove this key, and monitor the machine with other tools",
	"web.bonjour":           "remove this key: the API is not announced on the network",
	"web.badges":            "remove this key, and read the state of a job from the HTTP API",
	"tls.clientCa":          "client certificates are not checked: use tokens, or a proxy in front that checks them",
	"tokens.scopes":         "list one or more of view, control and approve",
	"cluster.filesystem":    "use the backend gossip, which needs no shared storage, or etcd, consul or kubernetes",
	"cluster.observability": "remove this key: every node has its own metrics",
}

// migrationHint returns the migration hint for a path, or "".
func migrationHint(path []step) string {
	var keys []string
	for _, s := range path {
		if s.entry == 0 {
			keys = append(keys, s.key)
		}
	}
	name := strings.Join(keys[max(0, len(keys)-2):], ".")
	name = strings.NewReplacer("defaults.", "jobs.", "tasks.", "jobs.", "notify.", "report.").Replace(name)
	return cmp.Or(migrationHints[name], sectionHints[name])
}

var niceOfPriority = map[string]string{"idle": "19", "below-normal": "10", "normal": "0", "above-normal": "-5", "high": "-10"}

// convertPriority returns a job or defaults with priority written as nice. An unknown priority, or
// one beside nice, stays and is reported by the checks.
func convertPriority(job *node) *node {
	nice, known := niceOfPriority[job.str("priority")]
	if !known || job.get("nice") != nil {
		return job
	}
	out := job.clone() // anchors may share the node
	e := out.find("priority")
	*e = textEntry("nice", e.value.pos, nice)
	return out
}

// stateKeys is what a section `state` may hold: its path is our dataDir.
var stateKeys = object("state", text("path").need())

// convertTokens returns a web section whose authTokens are written as tokens. What has another
// form than that of authTokens stays as it is, and is reported by the checks.
func convertTokens(web *node) *node {
	theirs := web.get("authTokens")
	if !theirs.is(list) || web.get("tokens") != nil {
		return web
	}
	out := web.clone() // anchors may share the node
	tokens := &node{kind: list, pos: theirs.pos}
	labels := map[string]bool{}
	for i, item := range theirs.items {
		tokens.items = append(tokens.items, convertToken(item, i, labels))
	}
	e := out.find("authTokens")
	e.key, e.value = "tokens", tokens
	return out
}

func convertToken(theirs *node, index int, labels map[string]bool) *node {
	if theirs.kind != mapping {
		return theirs
	}
	own := mappingOf(theirs.pos)
	name := "authTokens[" + strconv.Itoa(index) + "]"
	for _, e := range theirs.entries {
		switch {
		case e.key == "label" && e.value.kind == scalar:
			if !labels[e.value.text] { // cronstable allows duplicate labels
				name = e.value.text
			}
		case e.key == "scopes" && convertScope(e.value) != "":
			own.entries = append(own.entries, textEntry("scope", e.value.pos, string(convertScope(e.value))))
		default:
			own.entries = append(own.entries, e)
		}
	}
	labels[name] = true
	own.entries = append(own.entries, textEntry("name", theirs.pos, name))
	return own
}

// convertScope converts a list of cronstable scopes. It returns "" if the list is invalid.
func convertScope(theirs *node) Scope {
	highest := 0
	for _, item := range theirs.items {
		i := slices.Index([]string{"view", "approve", "control"}, item.text)
		if i < 0 {
			return ""
		}
		highest = max(highest, i+1)
	}
	return []Scope{"", ScopeRead, ScopeApprove, ScopeOperate}[highest]
}
