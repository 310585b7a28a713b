package deploy

import (
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// composeFiles are all compose files of the source tree.
func composeFiles(t *testing.T) []string {
	t.Helper()
	var names []string
	for _, pattern := range []string{"docker-compose-*.yml", "example/*/docker-compose.yml"} {
		found, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range found {
			name, err := filepath.Rel(root, f)
			if err != nil {
				t.Fatal(err)
			}
			names = append(names, filepath.ToSlash(name))
		}
	}
	if len(names) < 5 {
		t.Fatalf("only %v", names)
	}
	return names
}

// Every agent in every compose file has a valid configuration, its own host name and unique published
// ports.
func TestComposeFilesAreValid(t *testing.T) {
	for _, name := range composeFiles(t) {
		t.Run(name, func(t *testing.T) {
			c := readCompose(t, name, nil)
			ports := map[string]string{}
			agents := 0
			for _, s := range slices.Sorted(maps.Keys(c.Services)) {
				service := c.Services[s]
				for _, port := range service.Ports {
					host := port[:strings.LastIndex(port, ":")]
					if other := ports[host]; other != "" {
						t.Errorf("%s and %s publish port %s", s, other, host)
					}
					ports[host] = s
				}
				if len(service.Ports) == 0 {
					continue // no agent: certificates, stores
				}
				agents++
				if service.Hostname != s {
					t.Errorf("%s has the host name %q, and its peers know it as %s", s, service.Hostname, s)
				}
				checkService(t, c, s)
			}
			if agents < 2 {
				t.Errorf("%d agents", agents)
			}
		})
	}
}

// checkService copies the configuration files that a service mounts and validates them. A cluster
// section that is generated at startup is not covered.
func checkService(t *testing.T, c *compose, name string) {
	t.Helper()
	dir := t.TempDir()
	for _, text := range c.Services[name].Volumes {
		v := c.volume(t, text)
		to, inside := strings.CutPrefix(v.to, "/etc/yacron2.d")
		if v.file == "" || !inside {
			continue
		}
		target := filepath.Join(dir, filepath.FromSlash(to))
		var err error
		if info, statErr := os.Stat(v.file); statErr == nil && info.IsDir() {
			err = os.CopyFS(target, os.DirFS(v.file))
		} else {
			var content []byte
			if content, err = os.ReadFile(v.file); err == nil {
				err = os.WriteFile(target, content, 0o600)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	validate(t, dir)
}

// validate runs "yacron2 validate" on paths, which must be valid. The only warnings may be
// about certificates and tokens, which exist where the agent runs.
func validate(t *testing.T, paths ...string) {
	t.Helper()
	stdout, stderr, code := testcluster.Command(t, append([]string{"validate", "-format=json"}, paths...)...)
	var result struct {
		Valid       bool
		Jobs        int
		Diagnostics []struct{ Severity, Message string }
	}
	assert.Zero(t, code, "exit code of validate %v: %s%s", paths, stdout, stderr)
	require.NoError(t, json.Unmarshal([]byte(stdout), &result), "output of validate %v: %s", paths, stdout)
	assert.True(t, result.Valid, "%v should be valid", paths)
	assert.NotZero(t, result.Jobs, "jobs in %v", paths)
	for _, d := range result.Diagnostics {
		if d.Severity != "note" && !strings.Contains(d.Message, "no such file") {
			t.Errorf("validate %v: %s: %s", paths, d.Severity, d.Message)
		}
	}
}

// The example configurations that no compose file uses are valid.
func TestConfigurationsAreValid(t *testing.T) {
	t.Setenv("YACRON2_HTTP_TOKEN", "0123456789abcdef0123") // docker/alone names it
	examples := testutil.CopyDir(t, filepath.Join(root, "example"))
	for _, paths := range [][]string{
		{"kubernetes/jobs.yaml", "kubernetes/cluster.yaml"},
		{"crontab"},
		{"migrate-from-yacron2/after.yaml"},
		{"docker/alone"},
	} {
		for i := range paths {
			paths[i] = filepath.Join(examples, filepath.FromSlash(paths[i]))
		}
		validate(t, paths...)
	}
}

// A configuration of yacron2 1.2 is valid once its ambiguous schedule is settled, and the migrated one has the same jobs.
func TestMigration(t *testing.T) {
	examples := testutil.CopyDir(t, filepath.Join(root, "example"))
	at := func(name string) string { return filepath.Join(examples, "migrate-from-yacron2", name) }
	_, stderr, code := testcluster.Command(t, "validate", at("before.yaml"))
	assert.Equal(t, 1, code, "exit code of validate")
	assert.Contains(t, stderr, "add dayMatch: and", "output of validate")
	old, err := os.ReadFile(at("before.yaml"))
	require.NoError(t, err)
	settled := strings.Replace(string(old), "defaults:\n", "defaults:\n  dayMatch: and\n", 1)
	require.NoError(t, os.WriteFile(at("before.yaml"), []byte(settled), 0o600))

	stdout, stderr, code := testcluster.Command(t, "validate", "-format=json", at("before.yaml"))
	var result struct {
		Diagnostics []struct{ Severity, Message string }
	}
	if err := json.Unmarshal([]byte(stdout), &result); err != nil || code != 0 {
		t.Fatalf("validate (%d, %v): %s%s", code, err, stdout, stderr)
	}
	var warnings []string
	for _, d := range result.Diagnostics {
		if d.Severity == "warning" {
			warnings = append(warnings, d.Message)
		}
	}
	want := []string{"Python logging"}
	for _, text := range want {
		if !strings.Contains(strings.Join(warnings, "\n"), text) {
			t.Errorf("no warning says %q", text)
		}
	}
	if len(warnings) != len(want) {
		t.Errorf("warnings: %q", warnings)
	}
	before, _, _ := testcluster.Command(t, "validate", "-job-set-id", at("before.yaml"))
	after, _, _ := testcluster.Command(t, "validate", "-job-set-id", at("after.yaml"))
	if before != after || !strings.HasPrefix(before, "v1:") {
		t.Errorf("job sets %q and %q", before, after)
	}
}

// Every example is covered by a test.
func TestEveryExampleIsTested(t *testing.T) {
	tested := []string{"acme-platform", "cluster", "compose", "consul", "crontab", "docker", "etcd", "kubernetes", "migrate-from-yacron2", "systemd",
		"ansible", "ci", "monitoring", "team.d"} // the last four by other packages
	entries, err := fs.ReadDir(os.DirFS(filepath.Join(root, "example")), ".")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() && !slices.Contains(tested, e.Name()) {
			t.Errorf("example/%s: nothing tests it", e.Name())
		}
	}
}

// The jobs use the full names that Compose gives to the project's services, network and volumes.
func TestJobsInContainersMatchTheirProject(t *testing.T) {
	t.Setenv("DB_PASSWORD", "only for validation")
	c := readCompose(t, "example/compose/compose.yaml", nil)
	checkService(t, c, "cron")

	text, err := os.ReadFile(filepath.Join(c.dir, "jobs", "jobs.yaml"))
	require.NoError(t, err)
	var file struct {
		Jobs map[string]struct {
			Container, Network string
			Volumes            []string
		}
	}
	require.NoError(t, yaml.Unmarshal(text, &file))
	assert.Contains(t, c.Services, file.Jobs["page"].Container, "services")
	dump := file.Jobs["dump"]
	assert.Equal(t, c.Name+"_default", dump.Network, "network")
	require.Len(t, dump.Volumes, 1, "volumes")
	assert.Contains(t, c.Services["db"].Volumes, strings.TrimPrefix(dump.Volumes[0], c.Name+"_"), "volumes that Compose creates")
}
