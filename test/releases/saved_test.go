//go:build linux

package releases

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// release is the minor version of a release 0.N.0.
type release int

func parseRelease(t *testing.T, version string) (r release) {
	t.Helper()
	_, err := fmt.Sscanf(version, "0.%d.0", &r)
	require.NoError(t, err, "version %s", version)
	return r
}

func archiveOf(version string) string { return filepath.Join("testdata", version+".tar.bz2") }

// setup is a way to run and end the agents of a release. It has a directory in the archive, with these files:
//
//	saved.json     a saved
//	starts         the journal
//	jobs.yaml      the jobs and reports of all nodes
//	crontab        a crontab among the configuration files
//	cron.d         the machine's crontabs
//	snapshot       from version 0.3 on, for a single agent with all records
//	NODE/config    the node's cluster section
//	NODE/data      the node's data directory
type setup struct {
	name   string
	since  release
	nodes  []string
	killed string // the node that was killed during a run. All others were stopped
	roster bool
	// allRecords adds runs with each kind of result, and alarms. The other setups omit them to save space.
	allRecords bool
}

var setups = []setup{
	{name: "stopped", since: 1, nodes: []string{"a"}},
	{name: "killed", since: 1, nodes: []string{"a"}, killed: "a", allRecords: true},
	{name: "peers", since: 1, nodes: []string{"a", "b", "c"}, killed: "c", allRecords: true},
	{name: "roster", since: 3, nodes: []string{"a", "b", "c"}, roster: true},
}

func (s setup) isCluster() bool { return len(s.nodes) > 1 }

// hasArchive reports whether the setup has a snapshot, and records that only its archive keeps.
func (s setup) hasArchive(r release) bool { return r >= 3 && s.allRecords && !s.isCluster() }

// hasAppliedVersion reports whether the setup has appliedFiles.
func (s setup) hasAppliedVersion(r release) bool { return r >= 12 && s.roster }

// saved is what the old agents have shown and sent.
type saved struct {
	End      time.Time          // all agents had ended by then
	Receiver string             // the address of the webhook
	Reports  []report           // that the webhook has received
	Waiting  time.Time          `json:",omitzero"` // the round that waits for an approval
	Answers  map[string]answers // by node
}

const savedFile = "saved.json"

// answers has the decoded bodies of GET requests, by path.
type answers map[string]any

// report is a message of onLate or onProblem.
type report struct {
	Name      string
	Recovered bool
	Problems  []struct{ Job string }
}

func readSaved(t *testing.T) (s saved) {
	t.Helper()
	text, err := os.ReadFile(savedFile)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &s))
	return s
}

// convert returns a decoded answer as a type of the API.
func convert[T any](t *testing.T, answer any) (out T) {
	t.Helper()
	text, err := json.Marshal(answer)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &out))
	return out
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
}

func runsPath(job string) string { return "/jobs/" + job + "/runs?scope=cluster" }
func jobPath(job string) string  { return "/jobs/" + job + "?scope=cluster" }

func auditPath(from, to time.Time) string {
	return fmt.Sprintf("/audit?from=%s&to=%s", from.UTC().Format(time.RFC3339), to.UTC().Format(time.RFC3339))
}

// archivePath lists all records, including those that only the archive has.
const archivePath = "/runs?limit=1000"

func (r report) isOnLate() bool { return r.Name == "late" && r.Problems == nil }

func (r report) isAboutFailure() bool {
	return slices.ContainsFunc(r.Problems, func(p struct{ Job string }) bool { return p.Job == "fails" })
}
