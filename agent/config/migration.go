package config

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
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
func convertPriority(job *tree.Node) *tree.Node {
	nice, known := niceOfPriority[job.Str("priority")]
	if !known || job.Get("nice") != nil {
		return job
	}
	out := job.Clone() // anchors may share the node
	e := out.Find("priority")
	*e = tree.TextEntry("nice", e.Value.Pos, nice)
	return out
}

// stateKeys is what a section `state` may hold: its path is our dataDir.
var stateKeys = object("state", text("path").need())

// convertTokens returns a web section whose authTokens are written as tokens. What has another
// form than that of authTokens stays as it is, and is reported by the checks.
func convertTokens(web *tree.Node) *tree.Node {
	theirs := web.Get("authTokens")
	if !theirs.Is(tree.List) || web.Get("tokens") != nil {
		return web
	}
	out := web.Clone() // anchors may share the node
	tokens := &tree.Node{Kind: tree.List, Pos: theirs.Pos}
	labels := map[string]bool{}
	for i, item := range theirs.Items {
		tokens.Items = append(tokens.Items, convertToken(item, i, labels))
	}
	e := out.Find("authTokens")
	e.Key, e.Value = "tokens", tokens
	return out
}

func convertToken(theirs *tree.Node, index int, labels map[string]bool) *tree.Node {
	if theirs.Kind != tree.Mapping {
		return theirs
	}
	own := tree.MappingOf(theirs.Pos)
	name := "authTokens[" + strconv.Itoa(index) + "]"
	for _, e := range theirs.Entries {
		switch {
		case e.Key == "label" && e.Value.Kind == tree.Scalar:
			if !labels[e.Value.Text] { // cronstable allows duplicate labels
				name = e.Value.Text
			}
		case e.Key == "scopes" && convertScope(e.Value) != "":
			own.Entries = append(own.Entries, tree.TextEntry("scope", e.Value.Pos, string(convertScope(e.Value))))
		default:
			own.Entries = append(own.Entries, e)
		}
	}
	labels[name] = true
	own.Entries = append(own.Entries, tree.TextEntry("name", theirs.Pos, name))
	return own
}

// convertScope converts a list of cronstable scopes. It returns "" if the list is invalid.
func convertScope(theirs *tree.Node) Scope {
	highest := 0
	for _, item := range theirs.Items {
		i := slices.Index([]string{"view", "approve", "control"}, item.Text)
		if i < 0 {
			return ""
		}
		highest = max(highest, i+1)
	}
	return []Scope{"", ScopeRead, ScopeApprove, ScopeOperate}[highest]
}
