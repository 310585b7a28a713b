package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func writeTree(t *testing.T, dir string, files map[string]string) string {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	return dir
}

// exportScript reads its module and its query only after the test lets it continue.
const exportScript = `#!/usr/bin/python3
import os, pathlib, sqlite3, sys, time
stage, files = pathlib.Path(sys.argv[1]), pathlib.Path(os.environ["YACRON2_FILES"])
(stage / "copy.new").write_text(str(files))
(stage / "copy.new").rename(stage / "copy")
while stage.exists() and not (stage / "continue").exists():
    time.sleep(0.02)
import lib
rows = sqlite3.connect(":memory:").execute((files / "sql/orders.sql").read_text())
with open(stage / "exports", "a") as out:
    print(os.environ["YACRON2_NODE"], lib.FORMAT, *rows.fetchone(), file=out)
`

func TestScriptIsDeployedChangedRolledBackAndRepaired(t *testing.T) {
	testutil.Costly(t)
	testutil.Program(t, "/usr/bin/python3", "python3")
	t.Parallel()
	s := newStage(t)
	c := applyCluster{testcluster.New(t, testcluster.Options{Names: []string{"z", "web1"}, Joined: true}), t, testutil.SSHKey(t, "ann")}
	voter, web := c.Nodes[0], c.Nodes[1]
	for _, n := range c.Nodes {
		n.WriteFile("jobs.yaml", "apply: {signers: signers}\n")
		n.WriteFile("signers", testutil.PublicKeys(t, c.key))
	}
	testcluster.Form(voter)
	joinIfNeeded(t, web, inviteWebHosts(voter), "Joined")
	web.Start()
	web.AwaitAPI()
	dir := writeTree(t, t.TempDir(), map[string]string{
		"jobs.yaml": "jobs: [{name: export, schedule: '0 2 1 1 *', nodes: [web], script: [scripts/export.py, " + s.dir + "], " +
			"files: [scripts/lib.py, sql/*.sql]}]",
		"scripts/export.py": exportScript, "scripts/lib.py": "FORMAT = 'csv'\n", "sql/orders.sql": "select 1\n",
	})
	c.mustApply(voter, 1, dir)
	testcluster.Eventually(t, "the job starts", func() error {
		_, stderr, code := voter.Command("run", "export")
		return testcluster.Expect(stderr, code, 0)
	})
	s.await("copy")
	firstCopy := s.read("copy")

	writeTree(t, dir, map[string]string{"scripts/lib.py": "FORMAT = 'json'\n", "sql/orders.sql": "selct 2\n"})
	assert.Contains(t, c.mustApply(voter, 2, dir), "    files.sql/orders.sql:\n      - select 1\n      + selct 2\n", "plan")
	s.touch("continue")
	awaitAnswer(t, voter, "/runs?job=export", `"outcome":"success"`)
	assert.Equal(t, "web1 csv 1\n", s.read("exports"), "result of the run that was in progress")
	testutil.Await(t, "the first copy is removed", func() bool { return isGone(firstCopy) })

	const firing = "2026-01-01T02:00:00Z"
	_, _, code := voter.Command("run", "-wait", "-at", firing, "export")
	require.NotZero(t, code, "exit code of a run with the wrong query")
	awaitAnswer(t, voter, "/jobs/export/why?scope=cluster", `"changed":["files.scripts/lib.py","files.sql/orders.sql"]`)

	voter.MustCommand("apply", "-auto-approve", "-key", c.key, "-rollback", "1")
	c.awaitVersion(3)
	voter.MustCommand("repair", "-auto-approve", "-from", firing, "-to", "2026-01-02", "export")
	assert.Equal(t, "web1 csv 1\nweb1 csv 1\n", s.read("exports"), "results after the repair")
	assert.Contains(t, voter.MustCommand("job", "show", "export"), "sql/orders.sql (9 bytes, ", "job show")

	exported := filepath.Join(t.TempDir(), "exported")
	voter.MustCommand("apply", "-export", exported)
	assert.Contains(t, voter.MustCommand("plan", exported), "No changes", "plan of the exported files")
}

func isGone(path string) bool {
	_, err := os.Lstat(path)
	return os.IsNotExist(err)
}

func TestRunKeepsItsFilesThroughACrashAndAnUpgrade(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	c := testcluster.New(t, testcluster.Options{Names: []string{"a"}, Durable: true})
	n := c.Nodes[0]
	n.WriteFile("jobs.yaml", "jobs: [{name: slow, schedule: manual, script: slow.sh, files: [data]}]")
	// Only the arguments of the last process name the copy.
	wait := s.script(`touch started; await continue; cat "$0/data" >result`)
	n.WriteFile("slow.sh", fmt.Sprintf("#!/bin/sh\nprintf %%s \"$YACRON2_FILES\" >%s/copy\nexec env -i sh -c '%s' \"$YACRON2_FILES\"\n", s.dir, wait))
	n.WriteFile("data", "old")
	n.Start()
	n.AwaitAPI()
	n.MustCommand("run", "slow")
	s.await("started")

	n.WriteFile("data", "new")
	n.Signal(syscall.SIGUSR2)
	testcluster.Eventually(t, "the upgrade", n.Logged("took over from the previous agent"))
	n.AwaitAPI()
	n.Kill()
	n.Start()
	n.AwaitAPI()
	s.touch("continue")
	testutil.Await(t, "the copy is removed", func() bool { return isGone(s.read("copy")) })
	assert.Equal(t, "old", s.read("result"), "file that the run has read at its end")

	n.MustCommand("run", "-wait", "slow")
	assert.Equal(t, "new", s.read("result"), "file of the next run")
}

func TestDifferentScriptIsDrift(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Interval: 1, DriftAfter: 1})
	for _, n := range c.Nodes {
		n.WriteFile("jobs.yaml", "jobs: [{name: export, schedule: '@yearly', script: export.sh}]")
		n.WriteFile("export.sh", "echo one\n")
	}
	c.Start()
	c.AwaitAgreement("yacron-a")
	a, b := c.Nodes[0], c.Nodes[1]
	b.WriteFile("export.sh", "echo two\n")
	testcluster.Eventually(t, "drift", a.SeesPeer(b, "drifted"))
	testcluster.Eventually(t, "members names the job", func() error {
		stdout, stderr, _ := a.Command("members")
		return testcluster.Expect(stdout+stderr, strings.Contains(stdout+stderr, "script"), true)
	})
}

func TestApplyWarnsOfAMissingProgram(t *testing.T) {
	t.Parallel()
	c := startApplyCluster(t, testcluster.Options{Names: []string{"a"}})
	dir := writeTree(t, t.TempDir(), map[string]string{
		"jobs.yaml": `jobs:
  - {name: backup, schedule: '@yearly', command: /nonexistent/bakcup --all}
  - {name: export, schedule: manual, script: export.py}
  - {name: off, schedule: '@yearly', command: /nonexistent/off, enabled: false}
`,
		"export.py": "#!/usr/bin/env pyhton3\n",
	})
	for _, option := range []string{"-dry-run", "-auto-approve"} {
		_, stderr, code := c.Nodes[0].Command("apply", option, "-key", c.key, dir)
		require.Zero(t, code, "exit code with %s: %s", option, stderr)
		assert.Contains(t, stderr, ": 2 warnings")
		assert.Contains(t, stderr, `job "backup": the job cannot start: program /nonexistent/bakcup not found`)
		assert.Contains(t, stderr, `job "export": the job cannot start: program pyhton3 not found in PATH`)
	}
}
