package config

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

const bundledJob = "jobs: [{name: a, command: x, schedule: '@daily'%s}]\n"

// loadApplied loads the configuration of a host with an apply section and more keys, and some applied files.
func loadApplied(t *testing.T, host string, trial bool, files map[string]string) (*Config, Diagnostics) {
	t.Helper()
	b := &Bundle{Version: 7, Name: "version-7", Files: map[string][]byte{}}
	for name, text := range files {
		b.Files[name] = []byte(text)
	}
	dir := directoryWith(t, map[string]string{"host.yaml": "dataDir: /data\napply: {signers: signers}\n" + host, "signers": ""})
	return Load(Sources{Dirs: []string{dir}, Host: testHost{root: true}, Trial: trial, Applied: func(string) (*Bundle, error) { return b, nil }})
}

func wantProblem(t *testing.T, diags Diagnostics, want string) {
	t.Helper()
	if !strings.Contains(diags.Error(), want) {
		t.Errorf("got %q, want %q", diags.Error(), want)
	}
}

func TestPackTakesWhatTheJobsNeed(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"a.yaml": "include: [sub/d.yaml]\nlimits: {db: 1}\n" + fmt.Sprintf(bundledJob, ", uses: [db]"), "b.crontab": "@daily y\n",
		"sub/d.yaml": "defaults: {except: ../days/off.txt}", "days/off.txt": "2099-12-25\n",
	}
	all := maps.Clone(files)
	all["secrets.env"], all["_unused.yaml"], all["sub/unused.yaml"] = "A=b", "", ""
	b, jobs, diags := Pack([]string{directoryWith(t, all)}, Sources{})
	require.Empty(t, diags, "diagnostics of Pack")
	if got, want := slices.Sorted(maps.Keys(b.Files)), slices.Sorted(maps.Keys(files)); !slices.Equal(got, want) {
		t.Errorf("packed %q, want %q", got, want)
	}
	cfg, diags := loadApplied(t, "jobs: [{name: own, command: x, schedule: '@daily'}]", true, files)
	requireLoaded(t, cfg, diags)
	assert.Equal(t, int64(7), cfg.Version, "version of the configuration")
	require.Len(t, cfg.Jobs, 3, "jobs")
	own, applied := cfg.Jobs[0], cfg.Jobs[1]
	assert.Zero(t, own.Version, "version of the host's own job")
	assert.Equal(t, int64(7), applied.Version, "version of the applied job")
	assert.Equal(t, jobs[0].Job.Schedule.Canonical(), applied.Schedule.Canonical(), "schedule of the applied job")
}

// The command and the nodes reject the same, since a signer may pack files with another tool.
func TestBundleRejects(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"web: {listen: []}":                            "a.yaml:1:1: error: web belongs to the host",
		"apply: {signers: /tmp/mine}":                  "apply belongs to the host",
		"state: {path: /tmp}":                          "state belongs to the host",
		"crontabs: {users: /tmp}":                      "crontabs belongs to the host",
		"include: [_host.yaml]":                        "_host.yaml:1:1: error: startingDeadline belongs to the host",
		"include: [../b.yaml]":                         `"../b.yaml" is not within the directory`,
		"include: [/etc/b.yaml]":                       `"/etc/b.yaml" is not within the directory`,
		"include: [absent.yaml]":                       "cannot read",
		"include: [a.yaml]":                            "include cycle",
		fmt.Sprintf(bundledJob, ", except: /etc/days"): `"/etc/days" is not within the directory`,
		fmt.Sprintf(bundledJob, ", except: ../days"):   `"../days" is not within the directory`,
		fmt.Sprintf(bundledJob, ", env_file: a.env"):   "write its absolute path",
	} {
		files := map[string]string{"a.yaml": text, "_host.yaml": "startingDeadline: 0"}
		_, _, diags := Pack([]string{directoryWith(t, files)}, Sources{})
		wantProblem(t, diags.Errors(), want)
		_, diags = loadApplied(t, "", false, files)
		wantProblem(t, diags.Errors(), want)
	}
	job := fmt.Sprintf(bundledJob, "")
	_, diags := loadApplied(t, job, false, map[string]string{"a.yaml": job})
	wantProblem(t, diags.Errors(), "either in the host's configuration or in the applied files")
}

func TestPackFollowsLinksWithinTheDirectoryOnly(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("links need a privilege")
	}
	parent := directoryWith(t, map[string]string{"outside": "jobs: []", "jobs/sub/inside": "jobs: []"})
	dir := filepath.Join(parent, "jobs")
	for _, target := range []string{"sub/inside", "../outside", filepath.Join(parent, "outside")} {
		_ = os.Remove(filepath.Join(dir, "a.yaml"))
		if err := os.Symlink(target, filepath.Join(dir, "a.yaml")); err != nil {
			t.Fatal(err)
		}
		b, _, diags := Pack([]string{dir}, Sources{})
		if target != "sub/inside" {
			wantProblem(t, diags.Errors(), "is outside the directory")
			continue
		}
		require.NotNil(t, b, "a link within the directory should be packed: %v", diags)
		assert.Equal(t, "jobs: []", string(b.Files["a.yaml"]), "content of the linked file")
	}
}

func TestPackLimitsAndSecrets(t *testing.T) {
	t.Parallel()
	_, _, diags := Pack([]string{directoryWith(t, map[string]string{"a.yaml": "#", "b.yaml": strings.Repeat("#", MaxBundleSize)})}, Sources{})
	wantProblem(t, diags.Errors(), `the files add up to 16.1 MiB, and the limit is 16 MiB; the largest is "b.yaml"`)

	b, _, diags := Pack([]string{directoryWith(t, map[string]string{"a.yaml": fmt.Sprintf(bundledJob, ", environment: [{key: PASSWORD, value: hunter2}]")})}, Sources{})
	wantProblem(t, diags.Warnings(), "contains a secret")
	require.NotNil(t, b, "a file with a secret should still be packed: %v", diags)
	assert.NotContains(t, diags[0].Source, "hunter2", "excerpt in the warning")
}

func TestTrialNeedsWhatEligibleJobsNeed(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("jobs cannot have a user")
	}
	for keys, want := range map[string]string{
		", user: nobody-at-all": `there is no user "nobody-at-all"`,
		", onFailure: {report: {slack: {url: {fromFile: /does/not/exist}}}}": `cannot read the secret file "/does/not/exist"`,
	} {
		_, diags := loadApplied(t, "", true, map[string]string{"a.yaml": fmt.Sprintf(bundledJob, keys)})
		wantProblem(t, diags.Errors(), want)
		if _, diags = loadApplied(t, "", true, map[string]string{"a.yaml": fmt.Sprintf(bundledJob, keys+", nodes: [other]")}); diags.HasErrors() {
			t.Errorf("on a node that does not run the job: %v", diags)
		}
	}
	// After the commit, a missing account only disables its job.
	committed, diags := loadApplied(t, "", false, map[string]string{"a.yaml": fmt.Sprintf(bundledJob, ", user: nobody-at-all")})
	requireLoaded(t, committed, diags)

	env := filepath.Join(directoryWith(t, map[string]string{"env": "A=b"}), "env")
	files := map[string]string{"a.yaml": fmt.Sprintf(bundledJob, ", nodes: [db], env_file: "+env)}
	id := func(tag string) string {
		cfg, diags := loadApplied(t, "cluster: {listen: '127.0.0.1:1', electLeader: true, peers: [], tls: {ca: a, cert: b, key: c}, tags: ["+tag+"]}", true, files)
		requireLoaded(t, cfg, diags)
		return cfg.JobSetID
	}
	if id("db") != id("web") {
		t.Error("a node that does not read the env_file has another job set")
	}
}

func TestApplySection(t *testing.T) {
	t.Parallel()
	for host, want := range map[string]string{
		"cluster: {backend: etcd, etcd: {endpoints: ['http://127.0.0.1:1']}}":        "ConfigMap or configuration management",
		"cluster: {listen: '127.0.0.1:1', peers: [], tls: {ca: a, cert: b, key: c}}": "electLeader",
	} {
		_, diags := loadApplied(t, host, false, nil)
		wantProblem(t, diags.Errors(), want)
	}
	dir := directoryWith(t, map[string]string{"host.yaml": "dataDir: ''\napply: {signers: signers}"})
	_, diags := Load(Sources{Dirs: []string{dir}})
	wantProblem(t, diags.Warnings(), `cannot read "signers"`)
	wantProblem(t, diags.Warnings(), "needs a dataDir")
}

func TestSigners(t *testing.T) {
	t.Parallel()
	private := testutil.SSHKey(t, "Ann Ünal")
	key := strings.TrimSpace(testutil.PublicKeys(t, private))
	for _, text := range []string{key, "\ufeff" + key + "\r\n", "# team\r\r  " + key + " \r", "\n\t" + key + "\n\n"} {
		keys, diags := ParseSigners("signers", []byte(text))
		assert.Empty(t, diags, "diagnostics of %q", text)
		require.Len(t, keys, 1, "keys in %q", text)
		assert.Equal(t, "Ann Ünal", keys[0].Name, "signer in %q", text)
	}
	secret, err := os.ReadFile(private)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		key + "\n" + key[:30]:    "signers:2: error: this line is not an SSH public key",
		`from="10.0.0.1" ` + key: "signers:1: error: options",
		"cert-authority " + key:  "signers:1: error: options",
		string(secret):           "signers: error: this is a private key",
	} {
		_, diags := ParseSigners("signers", []byte(text))
		wantProblem(t, diags.Errors(), want)
	}
}
