package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const module = "github.com/yacron2/yacron2"

// mayImport lists the packages of this module that each package may import. A trailing /... includes
// subdirectories. A package without an entry fails the test.
var mayImport = map[string][]string{
	".":   {"command"},
	"api": {}, // other programs import it: nothing internal

	// Commands reach a running agent through api, so agent/httpapi does not belong in these rows.
	"command": {
		"command/...", "agent", "internal/lists", "internal/shell", "internal/version", "scheduler/container", "scheduler/run",
	},
	// What the commands share. Each of these packages may import only the earlier ones.
	"command/sshrelay": {"agent/registry"},
	"command/render":   {"api", "internal/lists"},
	"command/base": {
		"command/render", "command/sshrelay", "agent", "agent/config", "agent/ownertoken", "agent/registry", "api",
		"internal/jobset", "internal/lazyregexp", "internal/lists", "internal/readfile", "internal/safefile", "internal/shell", "internal/tcpowner",
		"internal/timetext", "internal/timing", "internal/version", "scheduler/jobspec",
	},
	"command/view": {
		"command/base", "command/render", "agent/health", "api", "election", "internal/jobset", "internal/lazyregexp",
		"internal/lists", "internal/shell", "internal/timetext", "scheduler/run",
	},
	"command/lookup": {
		"command/base", "command/render", "command/view", "agent/health", "api", "election", "internal/jobset", "internal/lists",
		"internal/timetext",
	},
	// The groups of commands do not import each other.
	"command/access": {
		"command/base", "command/render", "command/view", "agent/config", "api", "internal/bind", "internal/lazyregexp",
		"internal/lists", "internal/pki", "internal/readfile", "internal/safefile", "internal/shell", "ui",
	},
	"command/cluster": {
		"command/base", "command/render", "command/view", "agent", "agent/config", "agent/health", "agent/roster", "api", "election",
		"internal/bind", "internal/lists", "internal/pki", "internal/readfile", "internal/safefile", "internal/shell",
	},
	"command/control": {
		"command/base", "command/lookup", "command/render", "command/view", "agent/health", "api", "election", "internal/lists",
		"internal/shell", "internal/timetext", "internal/timing", "scheduler/history", "scheduler/jobspec",
	},
	"command/daemon": {"command/base", "agent", "api", "internal/notify", "internal/version"},
	"command/deploy": {
		"command/base", "command/lookup", "command/render", "command/view", "agent", "agent/bundle", "agent/config",
		"agent/describe", "agent/health", "agent/notifier", "api", "election", "internal/jobset", "internal/lists",
		"internal/readfile", "internal/safefile", "internal/sensitive", "internal/shell", "internal/timetext", "internal/version",
		"scheduler", "scheduler/history", "scheduler/jobspec", "scheduler/report", "scheduler/schedule", "scheduler/valuefile",
	},
	"command/nodes": {
		"command/base", "command/render", "command/view", "agent/health", "api", "internal/lists", "internal/shell",
	},
	"command/pause": {
		"command/base", "command/lookup", "command/render", "command/view", "agent/health", "api", "election", "internal/jobset",
		"internal/lists", "internal/shell", "internal/timetext",
	},
	"command/query": {
		"command/base", "command/lookup", "command/render", "command/view", "agent/config", "agent/health", "api", "election",
		"internal/jobset", "internal/lazyregexp", "internal/lists", "internal/shell", "internal/timetext", "internal/timing",
		"internal/version", "scheduler",
	},
	"command/report":   {"command/base", "command/render", "api", "internal/lists"},
	"command/snapshot": {"command/base", "command/render", "api", "internal/pki", "internal/safefile"},
	"command/status": {
		"command/base", "command/render", "command/view", "agent/health", "api", "internal/errortext", "internal/lists",
		"internal/shell",
	},

	// Only the agent sees its parts together.
	"agent": {"agent/...", "api", "core", "election", "gossip/...", "lease/...", "scheduler/...", "store",
		"internal/notify", "internal/pki", "internal/readfile", "internal/retry", "internal/timetext", "internal/version", "internal/lists", "internal/safefile", "internal/wallclock", "internal/timing"},
	"agent/repair": {"api", "core", "scheduler", "scheduler/history", "scheduler/jobspec", "scheduler/ledger", "internal/shell", "internal/timing"},
	"agent/order": {"agent/apirecord", "agent/health", "agent/inspect", "agent/peer", "agent/repair", "api", "core", "election", "scheduler", "scheduler/history",
		"scheduler/jobspec", "scheduler/ledger", "scheduler/schedule", "internal/jobset", "internal/lists", "internal/shell", "internal/timing"},
	"agent/inspect": {"agent/audit", "agent/repair", "internal/jobset", "agent/apirecord", "agent/audit/trail", "agent/config", "agent/describe", "agent/health", "agent/hostjobs", "agent/peer", "agent/roster",
		"api", "core", "election", "gossip", "scheduler/...", "internal/lists", "internal/timing", "internal/version", "internal/wallclock"},
	"agent/httpapi": {"agent/order", "agent/repair", "internal/jobset", "agent/apirecord", "agent/describe", "agent/inspect", "agent/ownertoken",
		"agent/health", "agent/hostjobs", "internal/pki", "agent/audit/trail", "agent/apply", "agent/bundle", "agent/config", "agent/drain", "agent/peer", "agent/roster", "agent/feed", "agent/logging", "api", "ui", "election", "gossip", "scheduler/...",
		"internal/bind", "internal/exposition", "internal/tcpowner", "internal/timetext", "internal/readfile", "internal/version", "internal/timing", "internal/lists", "internal/safefile", "internal/wallclock"},
	"agent/metrics":     {"agent/health", "agent/alarm", "agent/config", "api", "election", "scheduler", "scheduler/history", "scheduler/jobspec", "internal/exposition", "internal/timing", "internal/version"},
	"agent/audit/trail": {"internal/jobset", "agent/audit", "agent/config", "api", "core", "election", "scheduler", "scheduler/history", "scheduler/history/archive", "scheduler/jobspec", "internal/lists", "internal/timing", "internal/clip"},
	"agent/audit":       {"api", "election", "scheduler", "scheduler/history", "scheduler/jobspec", "scheduler/schedule", "internal/lists"},
	"agent/alarm":       {"internal/jobset", "agent/health", "agent/hostjobs", "api", "core", "election", "scheduler", "scheduler/history", "scheduler/jobspec", "scheduler/report", "store", "internal/lists", "internal/notify", "internal/timing", "internal/wallclock"},
	"agent/health":      {"internal/jobset", "agent/apirecord", "api", "election", "store", "scheduler", "scheduler/history", "scheduler/jobfiles", "scheduler/jobspec", "scheduler/ledger", "scheduler/outcome", "scheduler/schedule", "internal/errortext", "internal/lists", "internal/shell", "internal/timing", "internal/version", "internal/wallclock"},
	"agent/apirecord":   {"api", "scheduler/history"},
	"agent/hostjobs":    {"internal/jobset", "agent/health", "election", "scheduler", "scheduler/history", "scheduler/jobspec", "scheduler/schedule", "internal/timing", "internal/wallclock", "internal/clip"},
	"agent/logging":     {"agent/config", "agent/feed", "api", "scheduler/run", "scheduler/run/stdio", "internal/safefile", "internal/clip"},
	"agent/readiness":   {"election", "scheduler", "scheduler/jobfiles", "scheduler/jobspec", "scheduler/run", "internal/timing"},
	"agent/drain":       {"election", "store", "internal/notify", "internal/retry"},
	"agent/roster":      {"core/...", "election", "store", "internal/notify", "internal/retry", "internal/pki", "internal/readfile", "internal/timing", "internal/version", "internal/lists", "internal/safefile"},
	"agent/apply":       {"agent/bundle", "agent/config", "api", "election", "store", "internal/lists", "internal/notify", "internal/retry", "internal/timing", "internal/pki"},
	"agent/confine":     {"agent/audit/...", "agent/health", "agent/hostjobs", "agent/peer", "agent/roster", "api", "core/...", "election", "gossip", "scheduler/...", "store", "internal/lists", "internal/wallclock", "internal/clip"},
	"agent/bundle":      {"agent/config", "api"},
	"agent/peer":        {"internal/jobset", "agent/apply", "agent/config", "agent/roster", "api", "election", "scheduler/...", "internal/lists", "internal/clip"},
	"agent/describe":    {"agent/config", "agent/health", "api", "election", "scheduler/jobspec", "scheduler/schedule", "internal/lists"},
	"agent/ownertoken":  {"internal/readfile", "internal/safefile"},
	"agent/registry":    {"internal/safefile"},
	"agent/boot":        {"internal/pki"},
	"agent/notifier":    {"internal/jobset", "internal/lists", "internal/shell", "agent/alarm", "agent/config", "agent/hostjobs", "api", "core", "election", "scheduler", "scheduler/history", "scheduler/jobspec", "scheduler/ledger", "scheduler/output", "scheduler/report", "scheduler/run"},
	"agent/tlscheck":    {"agent/config", "internal/pki", "internal/readfile"},
	"agent/watch":       {"agent/config", "internal/notify", "internal/readfile", "internal/retry"},
	"agent/feed":        {"api"},
	"agent/pam":         {"scheduler/run"},
	"agent/config":      {"agent/config/...", "internal/jobset", "agent/pam", "scheduler/container", "scheduler/history", "scheduler/jobfiles", "scheduler/jobspec", "scheduler/run/cgroup", "scheduler/report", "scheduler/run", "scheduler/schedule", "gossip", "lease", "lease/kubernetes/packed", "election", "internal/readfile", "internal/timetext", "internal/lazyregexp", "internal/lists", "internal/sensitive", "internal/safefile", "internal/shelltext", "internal/version"},

	// The parts of agent/config that do not know what a job is.
	"agent/config/tree":    {},
	"agent/config/diag":    {"agent/config/tree", "election", "internal/lists", "internal/readfile"},
	"agent/config/syntax":  {"agent/config/diag", "agent/config/tree", "internal/lazyregexp", "internal/readfile"},
	"agent/config/crontab": {"agent/config/diag", "agent/config/syntax", "agent/config/tree", "internal/lazyregexp", "scheduler/schedule"},

	// Siblings may import election, but not each other. The agent connects them.
	"election":         {},
	"core":             {},
	"core/register":    {"core"},
	"store":            {"core", "internal/notify"},
	"store/storetest":  {"store", "test/lib/testutil"},
	"gossip/states":    {"core/...", "internal/boltfile"},
	"gossip":           {"internal/pki", "api", "core/...", "election", "gossip/states", "store", "internal/bind", "internal/version", "internal/readfile", "internal/notify", "internal/timing", "internal/lists"},
	"lease":            {"internal/wallclock", "core", "store", "election", "internal/readfile", "internal/notify", "internal/timing", "internal/lists", "internal/clip"},
	"lease/etcd":       {"lease", "internal/lists"},
	"lease/kubernetes": {"core", "store", "election", "lease", "lease/kubernetes/packed", "internal/readfile", "internal/version", "internal/notify", "internal/timing", "internal/lazyregexp"},
	"lease/consul":     {"lease", "internal/timing", "internal/lists"},
	"lease/leasetest":  {"core", "store", "store/storetest", "election", "lease", "test/lib/realstore", "test/lib/testcluster", "test/lib/testutil", "internal/timing"},
	"scheduler":        {"internal/jobset", "core", "election", "scheduler/...", "store", "internal/clip", "internal/lazyregexp", "internal/lists", "internal/notify", "internal/timing", "internal/sensitive", "internal/shelltext", "internal/readfile", "internal/safefile", "internal/wallclock"},
	// These work on values, and can start nothing.
	"scheduler/outcome": {"core", "election", "scheduler/history", "internal/timing"},
	"scheduler/ledger":  {"core", "election", "scheduler/history", "scheduler/jobspec", "scheduler/outcome", "scheduler/schedule", "internal/lists", "internal/timing", "internal/wallclock"},
	"scheduler/display": {"core", "election", "scheduler/history", "scheduler/ledger", "scheduler/outcome", "internal/timing"},

	"scheduler/jobfiles":  {"internal/notify"},
	"scheduler/jobspec":   {"election", "scheduler/history", "scheduler/jobfiles", "scheduler/report", "scheduler/run", "scheduler/schedule", "internal/lazyregexp", "internal/readfile", "internal/safefile", "internal/sensitive", "internal/shelltext"},
	"scheduler/container": {"scheduler/history", "scheduler/jobfiles", "scheduler/jobspec", "scheduler/run", "scheduler/run/cgroup", "scheduler/valuefile", "internal/clip", "internal/lazyregexp", "internal/timing"},
	"scheduler/valuefile": {"scheduler/history", "scheduler/jobspec", "scheduler/run", "internal/diskspace", "internal/readfile"},

	"scheduler/history/replication": {"election", "scheduler/history", "internal/notify", "internal/lists"},

	"lease/kubernetes/packed":   {"core", "store"},
	"scheduler/history/archive": {"internal/jobset", "scheduler/history", "internal/boltfile", "internal/diskspace", "internal/notify", "internal/timing", "internal/lists"},

	"scheduler/run/cgroup": {},
	"scheduler/run/stall":  {},
	"scheduler/run/stdio":  {},
	"scheduler/run":        {"scheduler/run/cgroup", "scheduler/run/stall", "scheduler/run/stdio"},
	"scheduler/schedule":   {"internal/timetext", "internal/lazyregexp", "internal/clip"},
	"scheduler/history":    {"internal/jobset", "core", "scheduler/run", "internal/boltfile", "internal/diskspace", "internal/errortext", "internal/lists", "internal/notify", "internal/timing", "internal/wallclock"},
	"scheduler/output":     {"scheduler/run", "scheduler/run/stall", "scheduler/history", "internal/notify"},
	"scheduler/report":     {"internal/clip", "internal/jobset", "scheduler/run", "scheduler/history", "internal/readfile", "internal/safefile", "internal/lazyregexp", "internal/lists", "internal/notify", "internal/sensitive"},

	"ui":                   {},
	"internal/bind":        {},
	"internal/tcpowner":    {},
	"internal/jobset":      {},
	"internal/clip":        {},
	"internal/lazyregexp":  {},
	"internal/shell":       {},
	"internal/shelltext":   {"internal/lazyregexp"},
	"internal/lists":       {},
	"internal/errortext":   {"internal/lazyregexp"},
	"internal/timetext":    {},
	"internal/sensitive":   {"internal/lazyregexp"},
	"internal/retry":       {"internal/timing"},
	"internal/notify":      {},
	"internal/wallclock":   {},
	"internal/timing":      {},
	"internal/exposition":  {},
	"internal/boltfile":    {},
	"internal/diskspace":   {},
	"test/lib/openapi":     {},
	"internal/readfile":    {"internal/safefile"},
	"internal/version":     {},
	"internal/pki":         {},
	"internal/safefile":    {},
	"test/lib/simnet":      {},
	"test/lib/configseeds": {},
	"test/lib/contacttest": {"core", "test/lib/simnet"},
	"test/lib/smtptest":    {"test/lib/testutil"},
	"test/lib/webhooktest": {"test/lib/testutil"},
	"test/lib/testutil":    {},
	"test/lib/saveddata":   {"test/lib/testutil"},
	"test/lib/browser":     {"test/lib/testutil"},
	"tools/benchtable":     {},
	"tools/demo":           {"api"},
	"tools/confdoc":        {"agent/config", "command"},
	"tools/hclform":        {"agent/config"},
	"tools/site":           {"tools/hclform"},
	"tools/release":        {},
	"tools/peers":          {},

	"test/lib/realstore":   {"internal/pki", "test/lib/testcluster", "test/lib/testutil"},
	"test/lib/testcluster": {"api", "internal/pki", "test/chaos/judge", "test/lib/testutil"},
	"test/lib/netcluster":  {"api", "test/lib/testcluster", "test/lib/testutil"},
	"test/agentsim":        {},
	"test/chaos":           {},
	"test/chaos/judge":     {"api"}, // the outside checker knows nothing of the internals
	"test/doctest":         {},
	"test/e2e":             {},
	"test/simulation":      {},
	"test/releases":        {},
	"test/smoke":           {},
	"test/containers":      {},
	"test/backends":        {},
	"test/uitest":          {},
	"test/hosttest":        {},
	"test/fleet":           {},
	"test/nettest":         {},
	"test/monitoring":      {},
	"test/deploy":          {},
}

// testsMayImport lists the additional imports allowed in test files. Only end-to-end tests may start real
// agents.
var testsMayImport = map[string][]string{
	"*": {"test/lib/testutil", "test/lib/webhooktest", "internal/pki", "store/storetest"},

	".":            {"api"},
	"agent/health": {"agent/config", "scheduler/display", "scheduler/schedule"},
	"agent":        {"ui", "test/lib/realstore", "internal/exposition", "test/lib/openapi"},
	"agent/alarm":  {"scheduler/schedule"},

	"agent/config":        {"test/lib/configseeds"},
	"agent/config/syntax": {"test/lib/configseeds"},
	"command": {
		"agent/bundle", "agent/config", "agent/health", "agent/registry", "api", "internal/jobset", "internal/readfile",
		"internal/timetext", "scheduler/history",
	},
	"command/status": {"scheduler/jobfiles"},

	"scheduler/history/archive": {"core"},
	"scheduler/ledger":          {"agent/config", "agent/health", "agent/repair", "api", "scheduler"},

	"agent/confine":        {"agent/alarm"},
	"agent/hostjobs":       {"agent/config"},
	"agent/httpapi":        {"test/lib/openapi"},
	"test/lib/openapi":     {"api"},
	"tools/confdoc":        {"tools/hclform", "scheduler/report", "scheduler/run/cgroup"},
	"scheduler/report":     {"test/lib/smtptest"},
	"gossip":               {"test/lib/contacttest", "test/lib/simnet"},
	"lease":                {"test/lib/contacttest"},
	"lease/etcd":           {"store", "lease/leasetest", "test/lib/realstore", "test/lib/testcluster"},
	"lease/kubernetes":     {"lease/leasetest", "test/lib/realstore", "test/lib/testcluster"},
	"lease/consul":         {"store", "lease/leasetest", "test/lib/realstore", "test/lib/testcluster"},
	"test/e2e":             {"test/lib/testcluster", "test/lib/netcluster", "test/lib/smtptest", "api", "election", "scheduler", "scheduler/history", "internal/lists"},
	"agent/audit/trail":    {"scheduler/schedule"},
	"test/chaos":           {"api", "test/chaos/judge", "test/lib/testcluster", "test/lib/netcluster", "test/lib/realstore"},
	"test/agentsim":        {"agent", "agent/bundle", "agent/config", "agent/roster", "api", "command", "command/base", "core", "gossip/states", "internal/lists", "internal/timing", "lease", "scheduler", "scheduler/history", "scheduler/run", "scheduler/run/cgroup", "test/chaos/judge", "test/lib/simnet"},
	"test/backends":        {"test/lib/testcluster", "test/lib/saveddata", "test/lib/realstore", "api"},
	"test/fleet":           {"agent", "agent/config", "api", "command", "gossip/states", "lease", "scheduler", "scheduler/history", "scheduler/run", "internal/lists", "test/lib/testcluster"},
	"test/nettest":         {"test/lib/testcluster", "test/lib/netcluster", "api", "election"},
	"test/simulation":      {"agent/confine", "core/...", "election", "scheduler/history", "scheduler/outcome", "internal/lists"},
	"test/uitest":          {"test/lib/testcluster", "test/lib/browser", "test/lib/realstore", "api", "scheduler/history", "scheduler/schedule"},
	"test/releases":        {"agent", "agent/config", "api", "gossip/states", "lease", "scheduler", "scheduler/history", "scheduler/run", "scheduler/run/cgroup", "test/lib/saveddata", "test/lib/simnet", "test/lib/testcluster"},
	"test/smoke":           {"test/lib/testcluster"},
	"test/containers":      {"test/lib/testcluster"},
	"test/monitoring":      {"test/lib/testcluster"},
	"test/deploy":          {"test/lib/testcluster", "test/lib/netcluster", "test/lib/realstore", "internal/version"},
	"test/lib/testcluster": {"election"},
	"test/doctest":         {"test/lib/testcluster", "test/lib/smtptest", "test/lib/netcluster", "test/lib/realstore", "internal/version", "api"},
	"tools/site":           {"test/lib/browser"},
}

// pureImports are the only packages that election and core may name: no clock, no
// goroutine, no I/O, no randomness of its own.
var pureImports = []string{
	"bytes", "cmp", "container/heap", "container/list", "crypto/sha256", "encoding/base64", "encoding/binary",
	"encoding/hex", "encoding/json", "errors", "fmt", "hash", "hash/fnv", "iter", "maps", "math", "math/bits",
	"slices", "sort", "strconv", "strings", "time", "unicode", "unicode/utf8", "unique",
}

// goPackage is the part of "go list -json" that the checks need.
type goPackage struct {
	ImportPath                         string
	Dir                                string
	Name                               string
	GoFiles, TestGoFiles, XTestGoFiles []string
	Imports, TestImports, XTestImports []string
	Deps                               []string
}

// path is the import path below the module, "." for its root.
func (p *goPackage) path() string { return local(p.ImportPath) }

// local cuts the module off an import path; "" if it is of another module.
func local(importPath string) string {
	if importPath == module {
		return "."
	}
	if rest, ok := strings.CutPrefix(importPath, module+"/"); ok {
		return rest
	}
	return ""
}

func TestImportDirections(t *testing.T) {
	for _, p := range listPackages(t) {
		allowed, known := mayImport[p.path()]
		if !known {
			t.Errorf("package %s has no row in mayImport: decide what it may import", p.path())
			continue
		}
		checkImports(t, p.path(), p.Imports, allowed)

		inTests := slices.Concat(allowed, testsMayImport["*"], testsMayImport[p.path()], []string{p.path()})
		checkImports(t, p.path()+" (tests)", append(p.TestImports, p.XTestImports...), inTests)
	}
}

func checkImports(t *testing.T, who string, imports, allowed []string) {
	t.Helper()
	for _, path := range imports {
		if to := local(path); to != "" && !covers(allowed, to) {
			t.Errorf("%s imports %s; it may import only %q", who, to, allowed)
		}
	}
}

// covers reports whether path is in allowed or below one of its folders.
func covers(allowed []string, path string) bool {
	return slices.ContainsFunc(allowed, func(a string) bool {
		folder, below := strings.CutSuffix(a, "/...")
		return a == path || below && (path == folder || strings.HasPrefix(path, folder+"/"))
	})
}

// The table above binds direct imports; these packages must not reach the rest of the
// module by any way round.
func TestImportClosures(t *testing.T) {
	closed := []string{"api", "election", "ui", "scheduler/run", "internal/pki", "internal/version"}
	for _, p := range listPackages(t) {
		if !slices.Contains(closed, p.path()) {
			continue
		}
		for _, dep := range p.Deps {
			if to := local(dep); to != "" && !strings.HasPrefix(to, p.path()+"/") {
				t.Errorf("%s depends on %s; it must depend on nothing of this module outside its folder", p.path(), to)
			}
		}
	}
}

// Reading a configuration needs the definition of a job, but not the dispatcher that runs it.
func TestConfigDoesNotDependOnTheScheduler(t *testing.T) {
	assert.NotContains(t, findPackage(t, "agent/config").Deps, module+"/scheduler", "dependencies of agent/config")
}

// Programs that import api need no other module. "go mod tidy" also downloads what the tests of api import.
func TestAPINeedsOnlyTheStandardLibrary(t *testing.T) {
	p := findPackage(t, "api")
	for _, path := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
		if host, _, _ := strings.Cut(path, "/"); strings.Contains(host, ".") && path != p.ImportPath {
			t.Errorf("api or its tests import %s", path)
		}
	}
}

// The project is specified to be built on these libraries.
func TestRequiredLibraries(t *testing.T) {
	deps := findPackage(t, ".").Deps
	for _, library := range []string{
		"hashicorp/memberlist", "hashicorp/go-hclog", "hashicorp/go-metrics", "hashicorp/consul/api", "mitchellh/cli", "robfig/cron/v3",
	} {
		if !slices.Contains(deps, "github.com/"+library) {
			t.Errorf("the program does not use %s", library)
		}
	}
}

func TestProgramLinksNoAssertionLibrary(t *testing.T) {
	deps := findPackage(t, ".").Deps
	require.NotEmpty(t, deps, "dependencies of the program")
	for _, dep := range deps {
		assert.NotContains(t, dep, "testify", "dependency of the program")
	}
}

func TestImportsOfPurePackages(t *testing.T) {
	for _, p := range listPackages(t) {
		if covers([]string{"election", "core/...", "agent/health", "agent/repair", "scheduler/ledger"}, p.path()) {
			checkPure(t, p)
		}
	}
}

func checkPure(t *testing.T, p *goPackage) {
	t.Helper()
	for _, path := range p.Imports {
		if !slices.Contains(pureImports, path) && local(path) == "" {
			t.Errorf("%s imports %s, which is not in pureImports: it has no clock, goroutine or I/O", p.path(), path)
		}
	}
	for _, f := range parseFiles(t, p, p.GoFiles) {
		ast.Inspect(f.ast, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				t.Errorf("%s: a goroutine in a pure package", f.pos(n))
			case *ast.SelectorExpr:
				if clock := calls(n, "time", "Now", "Since", "Until", "Sleep", "After", "AfterFunc",
					"Tick", "NewTimer", "NewTicker"); clock != "" {
					t.Errorf("%s: %s in a pure package; instants are arguments", f.pos(n), clock)
				}
			}
			return true
		})
	}
}

// No package has an init function, and only main programs end the process.
func TestImportsAreInert(t *testing.T) {
	for _, p := range listPackages(t) {
		for _, f := range parseFiles(t, p, p.GoFiles) {
			ast.Inspect(f.ast, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.FuncDecl:
					if n.Recv == nil && n.Name.Name == "init" {
						t.Errorf("%s: an init function; wire it where it is needed", f.pos(n))
					}
				case *ast.SelectorExpr:
					exit := calls(n, "os", "Exit") + calls(n, "log", "Fatal", "Fatalf", "Fatalln")
					if exit != "" && p.Name != "main" {
						t.Errorf("%s: %s below a main program; return an error", f.pos(n), exit)
					}
				}
				return true
			})
		}
	}
}

// calls returns "pkg.Name" if n names one of pkg's names, else "".
func calls(n *ast.SelectorExpr, pkg string, names ...string) string {
	if x, ok := n.X.(*ast.Ident); ok && x.Name == pkg && slices.Contains(names, n.Sel.Name) {
		return pkg + "." + n.Sel.Name
	}
	return ""
}

type parsedFile struct {
	ast  *ast.File
	fset *token.FileSet
}

func (f parsedFile) pos(n ast.Node) string {
	p := f.fset.Position(n.Pos())
	return filepath.Base(filepath.Dir(p.Filename)) + "/" + filepath.Base(p.Filename) + ":" + strconv.Itoa(p.Line)
}

func parseFiles(t *testing.T, p *goPackage, names []string) []parsedFile {
	t.Helper()
	var files []parsedFile
	for _, name := range names {
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, parsedFile{f, fset})
	}
	return files
}

func findPackage(t *testing.T, path string) *goPackage {
	t.Helper()
	for _, p := range listPackages(t) {
		if p.path() == path {
			return p
		}
	}
	t.Fatalf("no package %s", path)
	return nil
}

var goList = sync.OnceValues(func() ([]byte, error) {
	cmd := exec.Command("go", "list", "-json=ImportPath,Dir,Name,GoFiles,TestGoFiles,XTestGoFiles,Imports,TestImports,XTestImports,Deps", "./...")
	cmd.Stderr = os.Stderr
	return cmd.Output()
})

// listPackages returns the packages of this module.
func listPackages(t *testing.T) []*goPackage {
	t.Helper()
	out, err := goList()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var packages []*goPackage
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		p := new(goPackage)
		if err := dec.Decode(p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(fmt.Errorf("reading go list: %w", err))
		}
		packages = append(packages, p)
	}
	return packages
}
