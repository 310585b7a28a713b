package config

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// loadFiles writes files into a new folder and loads the first one.
func loadFiles(t *testing.T, host Host, files ...goldenFile) (*Config, Diagnostics) {
	t.Helper()
	dir := t.TempDir()
	for _, f := range files {
		path := filepath.Join(dir, f.name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(f.text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return Load(Sources{Files: []string{filepath.Join(dir, files[0].name)}, Host: host})
}

// mustLoad loads files that have no errors.
func mustLoad(t *testing.T, host Host, files ...goldenFile) *Config {
	t.Helper()
	cfg, ds := loadFiles(t, host, files...)
	requireLoaded(t, cfg, ds)
	return cfg
}

// requireLoaded stops the test and prints the diagnostics if the configuration was rejected.
func requireLoaded(tb testing.TB, cfg *Config, ds Diagnostics) {
	tb.Helper()
	require.NotNil(tb, cfg, "the configuration should load:\n%v", ds)
}

func yamlFile(text string) goldenFile { return goldenFile{"a.yaml", text} }

func TestJobValues(t *testing.T) {
	cfg := mustLoad(t, testHost{root: true}, yamlFile(`
defaults:
  shell: /bin/bash
  environment: [{key: A, value: d}, {key: B, value: d}]
  failsWhen: {producesStdout: yes, nonzeroReturn: off}
  onFailure: {retry: {maximumRetries: 3, initialDelay: 2, maximumDelay: 4, backoffMultiplier: 1.5}}
jobs:
  - name: full
    command: [echo, 0777, yes, ~, 1e3, "null"]
    schedule: {minute: "5", year: "2050"}
    enabled: "n"
    concurrencyPolicy: Replace
    clusterPolicy: EveryNode
    captureStdout: On
    captureStderr: FALSE
    saveLimit: +1_000
    maxLineLength: 0020
    streamPrefix: ""
    timezone: Asia/Kathmandu
    dayMatch: or
    environment: [{key: B, value: j}, {key: C, value: j1}, {key: C, value: j2}]
    env_file: vars.env
    user: alice
    group: "7"
    workingDirectory: /srv
    startingDeadline: 0
    onMissed: run-all
    startingDeadlineSeconds: 1.5e3
    catchupJitterSeconds: 20
    onlyIfLastSucceeded: yes
    executionTimeout: 0.25
    killTimeout: 1e1
    failsWhen: {producesStdout: no, always: yes}
    onFailure: {retry: {maximumRetries: -1, initialDelay: 0, maximumDelay: 1, backoffMultiplier: 2, jitter: 0.5}}
  - {name: plain, command: "0777", schedule: "  0 0 *  * * "}
  - {name: local, command: x, schedule: "@daily", utc: no}
`), goldenFile{"vars.env", "# first\nA = file \nE=x=y \nF=\"q\"\r\n"})
	uid, gid := uint32(1001), uint32(7)
	want := &jobspec.Job{
		Name: "full", Command: jobspec.Command{Argv: []string{"echo", "0777", "yes", "~", "1e3", "null"}},
		Shell: "/bin/bash", ScheduleText: "5 * * * * 2050", DayMatch: schedule.DayMatchOr,
		UTC: true, Timezone: "Asia/Kathmandu",
		ConcurrencyPolicy: jobspec.Replace, ClusterPolicy: election.EveryNode,
		CaptureStdout: true, SaveLimit: 1000, MaxLineLength: 20, MaskSecrets: true,
		EnvFile: "vars.env",
		Environment: []jobspec.EnvVar{{Key: "A", Value: "d"}, {Key: "E", Value: "x=y"},
			{Key: "F", Value: "q"}, {Key: "B", Value: "j"}, {Key: "C", Value: "j2"}},
		User: &jobspec.Identity{Name: "alice"}, Group: &jobspec.Identity{ID: 7, IsID: true},
		RunAs:       &jobspec.RunAs{UID: &uid, GID: &gid, Groups: []uint32{1002, 27}, Login: "alice", Home: "/home/alice"},
		WithheldEnv: []string{"YACRON2_HTTP_TOKEN"},

		WorkingDirectory: "/srv", OwnDeadline: true,
		TriggerRule: jobspec.AllSuccess,
		OnMissed:    jobspec.MissedRunAll, MissedWithin: 25 * time.Minute, CatchupJitter: 20 * time.Second, OnlyIfLastSucceeded: true,
		ExecutionTimeout: 250 * time.Millisecond, KillTimeout: 10 * time.Second,
		FailsWhen: jobspec.FailsWhen{Always: true},
		Implied:   jobspec.Implied{WithoutEnvFile: []jobspec.EnvVar{{Key: "A"}, {Key: "B"}, {Key: "C"}}},
		Retry:     jobspec.Retry{Maximum: -1, MaximumDelay: time.Second, Multiplier: 2, Jitter: 0.5},
	}
	got := *cfg.Jobs[0]
	require.NotNil(t, got.Schedule, "schedule")
	require.NotNil(t, got.Location, "location")
	require.Equal(t, "Asia/Kathmandu", got.Location.String(), "location")
	got.Schedule, got.Location = nil, nil
	got.WithheldVariables = nil // depends on the environment of the test
	assert.Equal(t, want, &got, "job with all keys")

	plain := cfg.Jobs[1]
	assert.Equal(t, "0777", plain.Command.Line, "command line")
	assert.Nil(t, plain.Command.Argv, "argument list of a command line")
	assert.Equal(t, "0 0 * * *", plain.ScheduleText, "schedule")
	assert.Equal(t, 30*time.Second, plain.StartingDeadline, "default startingDeadline")
	assert.False(t, plain.OwnDeadline, "the default deadline should not count as the job's own")
	assert.True(t, plain.Enabled, "a job should be enabled by default")
	assert.True(t, plain.CaptureStdout, "producesStdout in defaults should turn captureStdout on")
	assert.True(t, plain.CaptureStderr, "captureStderr should be on by default")
	assert.Equal(t, 4096, plain.SaveLimit, "default saveLimit")
	assert.Equal(t, 16<<20, plain.MaxLineLength, "default maxLineLength")
	assert.Equal(t, 30*time.Second, plain.KillTimeout, "default killTimeout")
	assert.Equal(t, "UTC", plain.Timezone, "default timezone")
	assert.Same(t, time.UTC, plain.Location, "default location")
	assert.Nil(t, plain.RunAs, "default account")
	assert.Equal(t, jobspec.MissedSkip, plain.OnMissed, "default onMissed")
	assert.Zero(t, plain.MissedWithin, "default age limit of missed firings")
	assert.Equal(t, "[{job_name} {stream_name}] ", plain.StreamPrefix, "default streamPrefix")
	assert.Equal(t, election.Leader, plain.ClusterPolicy, "default clusterPolicy")
	assert.Equal(t, jobspec.Allow, plain.ConcurrencyPolicy, "default concurrencyPolicy")
	if want := (jobspec.FailsWhen{ProducesStdout: true}); !reflect.DeepEqual(plain.FailsWhen, want) {
		t.Errorf("failsWhen from defaults: %+v", plain.FailsWhen)
	}
	if want := (jobspec.Retry{Maximum: 3, InitialDelay: 2 * time.Second, MaximumDelay: 4 * time.Second, Multiplier: 1.5}); !reflect.DeepEqual(plain.Retry, want) {
		t.Errorf("retry from defaults: %+v", plain.Retry)
	}

	local := cfg.Jobs[2]
	assert.Equal(t, "Europe/Berlin", local.Timezone, "timezone of the job in local time")
	assert.Equal(t, "Europe/Berlin", local.Location.String(), "location of the job in local time")
	assert.False(t, local.UTC, "the job in local time should not use UTC")
}

func TestSettings(t *testing.T) {
	cfg := mustLoad(t, testHost{}, yamlFile(`
dataDir: /var/lib/yacron2
startingDeadline: 45
shutdownTimeout: 90
logLevel: debug
logFormat: json
jobs:
  - {name: a, command: x, schedule: "@daily"}
web:
  listen: ["http://127.0.0.1:8080/", "https://[::1]:8443", "unix:///run/y.sock"]
  tls: {cert: c.pem, key: k.pem}
  headers: {X-B: "2", X-A: "1"}
  authToken: {value: t0}
  tokens: [{name: ro, scope: read, value: t1}]
  socketMode: "0660"
  ui: no
  metrics: {public: yes, durationBuckets: [0.5, 1]}
cluster:
  nodeName: n1
  listen: "[::]:8443"
  tls: {ca: a.pem, cert: b.pem, key: c.pem}
  peers: [{host: p:8443}, {host: q:8443}, {host: p:8443}]
  electLeader: yes
  distribution: spread
  interval: 5
  driftAfter: 2
  connectTimeout: 3
  verifyPeerNames: yes
`))
	mode := fs.FileMode(0o660)
	wantWeb := &Web{
		Listen:     []Listener{{"http", "127.0.0.1:8080"}, {"https", "[::1]:8443"}, {"unix", "/run/y.sock"}},
		Headers:    []Header{{Name: "X-B", Value: "2"}, {Name: "X-A", Value: "1"}},
		Tokens:     []Token{{"authToken", ScopeOperate, Secret{Value: "t0"}, nil}, {"ro", ScopeRead, Secret{Value: "t1"}, nil}},
		CertFile:   "c.pem",
		KeyFile:    "k.pem",
		SocketMode: &mode, RemoteStart: true,
		Metrics: Metrics{Enabled: true, Public: true, DurationBuckets: []float64{0.5, 1}},
	}
	assert.Equal(t, wantWeb, cfg.Web, "web")
	wantCluster := &Cluster{
		Backend: "gossip", NodeName: "n1", ConnectTimeout: 3 * time.Second, ElectLeader: true, Distribution: election.Spread,
		Gossip: &Gossip{Listen: "[::]:8443", Peers: []string{"p:8443", "q:8443"}, CAFile: "a.pem", CertFile: "b.pem", KeyFile: "c.pem",
			Interval: 5 * time.Second, DriftAfter: 2, VerifyPeerNames: true},
	}
	assert.Equal(t, wantCluster, cfg.Cluster, "cluster")
	assert.Equal(t, "/var/lib/yacron2", cfg.DataDir, "dataDir")
	assert.Equal(t, 45*time.Second, cfg.StartingDeadline, "startingDeadline")
	assert.Equal(t, 90*time.Second, cfg.ShutdownTimeout, "shutdownTimeout")
	assert.Equal(t, "debug", cfg.Logging.Level, "log level")
	assert.Equal(t, "json", cfg.Logging.Format, "log format")
	if cfg.Jobs[0].StartingDeadline != 45*time.Second || cfg.Jobs[0].OwnDeadline {
		t.Errorf("the deadline of all jobs: %+v", cfg.Jobs[0])
	}
	if cfg.JobSetID != jobSetID(cfg.Jobs) {
		t.Errorf("job-set id %s", cfg.JobSetID)
	}
}

// Jobs that may not fit into a Kubernetes Lease, with their compressed names, cause a warning.
func TestLeaseRoom(t *testing.T) {
	testutil.Costly(t)
	jobs := func(n, digits int, policy string) string {
		var b strings.Builder
		b.WriteString("cluster: {backend: kubernetes}\njobs:\n")
		for i := range n {
			sum := sha256.Sum256(fmt.Append(nil, i))
			fmt.Fprintf(&b, "  - {name: %064d-%x, command: x, schedule: '@daily', clusterPolicy: %s}\n", i, sum[:digits/2], policy)
		}
		return b.String()
	}
	for _, text := range []string{jobs(10_000, 8, "Leader"), jobs(6000, 62, "EveryNode")} {
		if cfg, problems := loadFiles(t, testHost{}, yamlFile(text)); cfg == nil || strings.Contains(fmt.Sprint(problems), "Lease holds") {
			t.Errorf("jobs that fit: %v", problems)
		}
	}
	cfg, problems := loadFiles(t, testHost{}, yamlFile(jobs(6000, 62, "PreferLeader")))
	requireLoaded(t, cfg, problems)
	require.NotEmpty(t, problems, "diagnostics of long random names")
	assert.Equal(t, "cluster.backend", problems[0].Key, "key of the diagnostic")
	assert.Contains(t, problems[0].Message, "6000 Leader and PreferLeader jobs need about", "text of the diagnostic")
}

func TestBackends(t *testing.T) {
	tests := []struct {
		text string
		want Cluster
	}{
		{"backend: etcd", Cluster{Etcd: &Etcd{Endpoints: []string{"http://127.0.0.1:2379"}, ElectionName: "yacron2/leader", TTL: 15 * time.Second}}},
		{"backend: etcd\n  etcd: {endpoints: ['https://e:2379'], electionName: x, ttl: 20, username: u, password: {value: p}, tls: {ca: a, cert: b, key: c}}",
			Cluster{Etcd: &Etcd{Endpoints: []string{"https://e:2379"}, ElectionName: "x", TTL: 20 * time.Second, Username: "u", Password: Secret{Value: "p"}, TLS: TLSFiles{"a", "b", "c"}}}},
		{"backend: kubernetes", Cluster{Kubernetes: &Kubernetes{LeaseName: "yacron2-leader", LeaseDuration: 15 * time.Second, RenewDeadline: 10 * time.Second,
			RetryPeriod: 2 * time.Second, Identity: "node-a", ClientLibrary: "auto"}}},
		{"backend: kubernetes\n  kubernetes: {leaseName: l.x, leaseNamespace: n-1, identity: me, kubeconfig: /k, apiServer: 'https://h:6443', leaseDurationSeconds: 20}",
			Cluster{Kubernetes: &Kubernetes{LeaseName: "l.x", LeaseNamespace: "n-1", LeaseDuration: 20 * time.Second, RenewDeadline: 10 * time.Second,
				RetryPeriod: 2 * time.Second, Identity: "me", Kubeconfig: "/k", APIServer: "https://h:6443", ClientLibrary: "auto"}}},
		{"backend: consul", Cluster{Consul: &Consul{Address: "http://127.0.0.1:8500", Key: "yacron2/leader", SessionTTL: 15 * time.Second, LockDelay: time.Second}}},
		{"backend: consul\n  consul: {address: 'https://c:8501', token: {value: t}, datacenter: d, namespace: n, partition: p, tls: {ca: a}, key: k, sessionTTL: 10, lockDelay: 0}",
			Cluster{Consul: &Consul{Address: "https://c:8501", Token: Secret{Value: "t"}, Datacenter: "d", Namespace: "n", Partition: "p", TLS: TLSFiles{CA: "a"},
				Key: "k", SessionTTL: 10 * time.Second}}},
	}
	for _, tt := range tests {
		cfg := mustLoad(t, testHost{}, yamlFile("cluster:\n  "+tt.text+"\n"))
		want := tt.want
		want.Backend = strings.Fields(tt.text)[1]
		want.NodeName, want.ConnectTimeout, want.ElectLeader, want.Distribution = "node-a", 10*time.Second, true, election.SingleLeader
		if !reflect.DeepEqual(cfg.Cluster, &want) {
			t.Errorf("%s:\ngot  %+v\nwant %+v", tt.text, cfg.Cluster, &want)
		}
	}
}

// A file's own settings override those of its includes, and later includes override earlier ones. Jobs
// of an included file inherit nothing from the including one.
func TestIncludes(t *testing.T) {
	cfg := mustLoad(t, testHost{},
		yamlFile(`
include: [one.yaml, sub/two.yaml, plain.yaml]
defaults: {saveLimit: 3}
jobs:
  - {name: own, command: x, schedule: "@daily"}
`),
		goldenFile{"one.yaml", `
defaults: {shell: /bin/one, saveLimit: 1, maxLineLength: 11, environment: [{key: A, value: one}, {key: B, value: one}]}
jobs:
  - {name: first, command: x, schedule: "@daily"}
`},
		goldenFile{"sub/two.yaml", `
include: [deep.yaml]
defaults: {maxLineLength: 22, environment: [{key: B, value: two}]}
jobs:
  - {name: third, command: x, schedule: "@daily"}
`},
		goldenFile{"sub/deep.yaml", `
defaults: {killTimeout: 7, maxLineLength: 99}
jobs:
  - {name: second, command: x, schedule: "@daily", env_file: e.env}
`},
		goldenFile{"sub/e.env", "X=1\n"},
		goldenFile{"plain.yaml", "jobs: []\n"},
	)
	type summary struct {
		name, shell string
		save, line  int
		kill        time.Duration
		environment string
	}
	var got []summary
	for _, j := range cfg.Jobs {
		var env []string
		for _, v := range j.Environment {
			env = append(env, v.Key+"="+v.Value)
		}
		got = append(got, summary{j.Name, j.Shell, j.SaveLimit, j.MaxLineLength, j.KillTimeout, strings.Join(env, " ")})
	}
	want := []summary{
		{"first", "/bin/one", 1, 11, 30 * time.Second, "A=one B=one"},
		{"second", "/bin/sh", 4096, 99, 7 * time.Second, "X=1"},
		{"third", "/bin/sh", 4096, 22, 7 * time.Second, "B=two"},
		{"own", "/bin/one", 3, 22, 7 * time.Second, "A=one B=two"},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	for _, name := range []string{"a.yaml", "one.yaml", "sub/two.yaml", "sub/deep.yaml", "sub/e.env"} {
		if !slices.ContainsFunc(cfg.Files, func(p string) bool { return strings.HasSuffix(p, "/"+name) }) {
			t.Errorf("%s is not among the watched files %q", name, cfg.Files)
		}
	}
}

// Files in one directory or on the command line do not share defaults.
func TestDefaultsStayInTheirFile(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"10-web.yaml": "defaults: {shell: /bin/bash, captureStdout: yes}\njobs: [{name: web, command: x, schedule: '@daily'}]\n",
		"20-db.yaml":  "jobs: [{name: db, command: x, schedule: '@daily'}]\n",
		"30-hcl.hcl":  "defaults {\n  shell = \"/bin/dash\"\n}\njob \"hcl\" {\n  command = \"x\"\n  schedule = \"@daily\"\n}\n",
		"40.crontab":  "@daily x\n",
		"50-more.hcl": "job \"more\" {\n  command = \"x\"\n  schedule = \"@daily\"\n}\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	const want = "web /bin/bash true, db /bin/sh false, hcl /bin/dash false, 40.crontab:1 /bin/sh false, more /bin/sh false"
	for _, s := range []Sources{{Dirs: []string{dir}, Host: testHost{}}, {Files: files, Host: testHost{}}} {
		cfg, ds := Load(s)
		requireLoaded(t, cfg, ds)
		var got []string
		for _, j := range cfg.Jobs {
			got = append(got, fmt.Sprintf("%s %s %t", j.Name, j.Shell, j.CaptureStdout))
		}
		if all := strings.Join(got, ", "); all != want {
			t.Errorf("got  %s\nwant %s", all, want)
		}
	}
}

func TestSecretBlocksReplaceEachOther(t *testing.T) {
	d := merged(
		&tree.Node{Kind: tree.Mapping, Entries: []tree.Entry{{Key: "value", Pos: tree.Pos{}, Value: &tree.Node{Text: "inherited"}}}},
		&tree.Node{Kind: tree.Mapping, Entries: []tree.Entry{{Key: "fromEnvVar", Pos: tree.Pos{}, Value: &tree.Node{Text: "OWN"}}}},
		secret("password"))
	if got := secretOf(d); got != (Secret{FromEnvVar: "OWN"}) {
		t.Errorf("got %#v", got)
	}
}

func TestEmptyDirectory(t *testing.T) {
	cfg, ds := Load(Sources{Dirs: []string{t.TempDir()}})
	requireLoaded(t, cfg, ds)
	assert.Empty(t, ds, "diagnostics")
	assert.Empty(t, cfg.Jobs, "jobs")
	assert.Equal(t, jobSetID(nil), cfg.JobSetID, "job-set ID")
}

func TestUnreadableSources(t *testing.T) {
	dir := t.TempDir()
	link := filepath.Join(dir, "dangling.yaml")
	if err := os.Symlink(filepath.Join(dir, "nowhere"), link); err != nil {
		t.Fatal(err)
	}
	for _, s := range []Sources{{Dirs: []string{filepath.Join(dir, "missing")}}, {Files: []string{filepath.Join(dir, "x.yaml")}}, {Files: []string{dir}}, {Dirs: []string{dir}}} {
		cfg, ds := Load(s)
		assert.Nil(t, cfg, "%+v should be rejected", s)
		require.Len(t, ds.Errors(), 1, "errors of %+v", s)
		assert.NotEmpty(t, ds[0].File, "the error of %+v should name a file", s)
	}
}

// A local zone without a name is a warning on a standalone agent, and an error with an election.
func TestLocalZone(t *testing.T) {
	const job = "jobs: [{name: a, command: x, schedule: '@daily', utc: no}]\n"
	host := testHost{zoneErr: errors.New("no name")}
	cfg, ds := loadFiles(t, host, yamlFile(job))
	requireLoaded(t, cfg, ds)
	require.Len(t, ds, 1, "diagnostics of a single agent")
	assert.Equal(t, Warning, ds[0].Severity, "severity on a single agent")
	assert.Empty(t, cfg.Jobs[0].Timezone, "name of the time zone")
	assert.Same(t, time.Local, cfg.Jobs[0].Location, "location")

	cfg, ds = loadFiles(t, host, yamlFile(job+"cluster: {backend: etcd}\n"))
	assert.Nil(t, cfg, "a cluster should reject a time zone without a name")
	require.Len(t, ds.Errors(), 1, "errors in a cluster")
	assert.Equal(t, "a", ds[0].Job, "job of the error")
}

func TestZoneOf(t *testing.T) {
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.MkdirAll(path("zoneinfo/Europe"), 0o755))
	must(os.WriteFile(path("zoneinfo/Europe/Berlin"), nil, 0o600))
	must(os.Symlink(path("zoneinfo/Europe/Berlin"), path("link")))
	must(os.Symlink(path("link"), path("link2")))
	must(os.Symlink("/usr/share/zoneinfo/Asia/Tokyo", path("dangling")))
	must(os.WriteFile(path("copy"), []byte("TZif"), 0o600))
	must(os.WriteFile(path("name"), []byte("America/New_York\n"), 0o600))
	must(os.WriteFile(path("nonsense"), []byte("Nowhere/Atall\n"), 0o600))
	for _, tt := range []struct{ localtime, timezone, want string }{
		{"link", "name", "Europe/Berlin"},
		{"link2", "name", "Europe/Berlin"},
		{"dangling", "name", "Asia/Tokyo"},
		{"copy", "name", "America/New_York"},
		{"copy", "nonsense", ""},
		{"copy", "missing", ""},
		{"missing", "name", "America/New_York"},
		{"missing", "missing", "UTC"},
	} {
		got, err := zoneOf(path(tt.localtime), path(tt.timezone))
		assert.Equal(t, tt.want, got, "zone of %+v", tt)
		assert.Equal(t, tt.want == "", err != nil, "whether %+v fails; error: %v", tt, err)
	}
}

func TestSystemLocalZone(t *testing.T) {
	for tz, want := range map[string]string{
		"": "UTC", "Europe/Paris": "Europe/Paris", ":Asia/Tokyo": "Asia/Tokyo",
		"/usr/share/zoneinfo/posix/America/Lima": "America/Lima", "CET-1CEST,M3.5.0,M10.5.0/3": "", "Nowhere": "",
	} {
		t.Setenv("TZ", tz)
		got, err := System{}.LocalZone()
		if got != want || (err != nil) != (want == "") {
			t.Errorf("TZ=%s: %q, %v", tz, got, err)
		}
	}
}

func TestAccounts(t *testing.T) {
	one := func(n uint32) *uint32 { return &n }
	for _, tt := range []struct {
		keys string
		want *jobspec.RunAs
	}{
		{"user: alice", &jobspec.RunAs{UID: one(1001), GID: one(1002), Groups: []uint32{1002, 27}, Login: "alice", Home: "/home/alice"}},
		{"user: 1001", &jobspec.RunAs{UID: one(1001), GID: one(1002), Groups: []uint32{1002, 27}, Login: "alice", Home: "/home/alice"}},
		{"user: '4242'", &jobspec.RunAs{UID: one(4242), GID: one(4242)}},
		{"group: staff", &jobspec.RunAs{GID: one(50)}},
		{"user: 4242, group: 9", &jobspec.RunAs{UID: one(4242), GID: one(9)}},
		{"user: alice, group: staff", &jobspec.RunAs{UID: one(1001), GID: one(50), Groups: []uint32{1002, 27}, Login: "alice", Home: "/home/alice"}},
	} {
		cfg := mustLoad(t, testHost{root: true}, yamlFile("jobs: [{name: a, command: x, schedule: '@daily', "+tt.keys+"}]\n"))
		assert.Equal(t, tt.want, cfg.Jobs[0].RunAs, "account for %q", tt.keys)
	}
}

func TestPeerCleanUp(t *testing.T) {
	for _, tt := range []struct {
		listen, node string
		peers, want  []string
	}{
		{"a:1", "x", []string{"b:1", "b:1", "a:1", "c:1"}, []string{"b:1", "c:1"}},
		{"0.0.0.0:1", "x", []string{"x:1", "x:2", "X:1", "127.0.0.1:1", "127.9.9.9:1", "127.0.0.1:2", "[::1]:1"}, []string{"x:2", "X:1", "127.0.0.1:2", "[::1]:1"}},
		{"[::]:1", "x", []string{"127.0.0.1:1", "[::1]:1", "b:1"}, []string{"127.0.0.1:1", "b:1"}},
		{"*:1", "x", []string{"127.0.0.1:1", "[::1]:1", "b:1"}, []string{"b:1"}},
		{"10.0.0.1:1", "x", []string{"x:1", "127.0.0.1:1"}, []string{"x:1", "127.0.0.1:1"}},
	} {
		host, port, err := splitHostPort(tt.listen)
		if err != nil {
			t.Fatal(err)
		}
		p := peerList{isHost: map[string]bool{}, listen: tt.listen, listenHost: host, listenPort: port, nodeName: tt.node}
		for _, peer := range tt.peers {
			h, n, err := splitHostPort(peer)
			if err != nil {
				t.Fatal(err)
			}
			p.add(peer, h, n)
		}
		if !slices.Equal(p.hosts, tt.want) {
			t.Errorf("%s: %q, want %q", tt.listen, p.hosts, tt.want)
		}
	}
}

func TestSecretsStayHidden(t *testing.T) {
	cfg := mustLoad(t, testHost{}, yamlFile("web: {listen: ['http://h:1'], authToken: {value: hunter2}}\n"))
	for _, s := range []string{
		Diagnostic{Message: cfg.Web.Tokens[0].Secret.String()}.Error(),
		strings.TrimSpace(reflect.ValueOf(cfg.Web.Tokens[0].Secret).Interface().(Secret).GoString()),
	} {
		if strings.Contains(s, "hunter2") || s == "" {
			t.Errorf("shown: %q", s)
		}
	}
}

func TestStoredFilesAreReadFromTheDataDirInEffect(t *testing.T) {
	for _, test := range []struct{ text, option, want string }{
		{"", "", "/default"}, {"dataDir: /a", "", "/a"}, {"dataDir: ''", "", ""}, {"dataDir: ''", "/option", "/option"},
	} {
		var got string
		_, ds := Load(Sources{
			Inline: []Inline{{"a.yaml", test.text + "\ncluster: {advertise: 'a:1'}"}}, Host: testHost{},
			DataDir: test.option, DefaultDataDir: "/default", Role: func(dir string) Role { got = dir; return Role{} },
		})
		assert.Equal(t, test.want, got, "directory for %+v", test)
		assert.Equal(t, test.want == "", strings.Contains(ds.Error(), "needs the dataDir"), "whether there is a warning for %+v", test)
	}
}

func TestJobOnlyKeysInDefaults(t *testing.T) {
	for key, value := range map[string]string{"approval": "true", "after": "[b]", "onReject": "skip", "name": "b"} {
		text := "defaults: {" + key + ": " + value + "}\njobs: [{name: a, command: x, schedule: '@daily'}]\n"
		cfg, ds := Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: testHost{}})
		assert.Nil(t, cfg, "defaults.%s should be rejected", key)
		require.Len(t, ds, 1, "diagnostics of defaults.%s", key)
		assert.Equal(t, "defaults."+key, ds[0].Key, "key of the error")
	}
}

func TestSuggestionsAreLimited(t *testing.T) {
	l, names := newCollector(), map[string]bool{"backup": true}
	l.compared = maxComparisons - 1
	for _, want := range []string{"did you mean backup?", "fallback"} {
		if got := suggest(l, "bakup", names, "fallback"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAddressWithAControlCharacterIsRejected(t *testing.T) {
	for _, address := range []string{"a\nb:1", "a\tb:1", "\x1b[2Ja:1", "[fe80::1%a\x00]:1"} {
		_, _, err := splitHostPort(address)
		assert.ErrorContains(t, err, "control character", "address %q", address)
	}
}

func TestDataDirInTwoFiles(t *testing.T) {
	for second, valid := range map[string]bool{"dataDir: /a": true, "dataDir: /a/": true, "state: {path: /a}": true, "dataDir: /b": false, "dataDir: ''": false} {
		cfg, ds := Load(Sources{Inline: []Inline{{"a.yaml", "dataDir: /a"}, {"b.yaml", second}}, Host: testHost{}})
		if !valid {
			assert.NotEmpty(t, ds, "diagnostics with %q", second)
			continue
		}
		require.Empty(t, ds, "diagnostics with %q", second)
		assert.Equal(t, "/a", cfg.DataDir, "dataDir with %q", second)
	}
}
