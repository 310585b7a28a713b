package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

func loadMachine(t *testing.T, dir string, host testHost, more string) (*Config, Diagnostics) {
	t.Helper()
	text := "crontabs: {system: [" + dir + "/crontab, " + dir + "/cron.d], users: " + dir + "/users}\n" + more
	cfg, diags := Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: host})
	requireLoaded(t, cfg, diags)
	return cfg, diags
}

func jobNamed(t *testing.T, cfg *Config, name string) *jobspec.Job {
	t.Helper()
	for _, j := range cfg.Jobs {
		if j.Name == name {
			return j
		}
	}
	var names []string
	for _, j := range cfg.Jobs {
		names = append(names, j.Name)
	}
	t.Fatalf("there is no job %q among %q", name, names)
	return nil
}

var berlinRoot = testHost{root: true, debian: true, zone: "Europe/Berlin"}

func TestMachineCrontabs(t *testing.T) {
	dir := directoryWith(t, map[string]string{
		"crontab":     "PATH=/sbin:/bin\n17 * * * * alice cd / && run-parts --report /etc/cron.hourly\n",
		"cron.d/php":  "09,39 * * * * alice [ -x /usr/lib/php/sessionclean ] && /usr/lib/php/sessionclean\n",
		"users/alice": "HOME=/srv\nSHELL=/bin/bash\nLOGNAME=root\nUSER=ops\nMAILTO=\"\"\n*/5 * * * * mail -s report ops%one%two\n",
	})
	cfg, diags := loadMachine(t, dir, berlinRoot, "")
	assert.Empty(t, diags, "diagnostics")
	if len(cfg.Jobs) != 3 {
		t.Errorf("%d jobs", len(cfg.Jobs))
	}
	j := jobNamed(t, cfg, "crontab:cron.hourly")
	assert.Equal(t, "Europe/Berlin", j.Timezone, "time zone of the system job")
	assert.Equal(t, election.EveryNode, j.ClusterPolicy, "clusterPolicy of the system job")
	assert.Equal(t, schedule.DayMatchOr, j.DayMatch, "dayMatch of the system job")
	assert.Equal(t, "/home/alice", j.WorkingDirectory, "working directory of the system job")
	require.NotNil(t, j.RunAs, "account of the system job")
	assert.Equal(t, uint32(1001), *j.RunAs.UID, "UID of the system job")
	assert.Equal(t, dir+"/crontab", j.Crontab.Root, "crontab of the system job")
	environ := map[string]string{}
	for _, v := range j.Environment {
		environ[v.Key] = v.Value
	}
	for name, want := range map[string]string{"HOME": "/home/alice", "LOGNAME": "alice", "SHELL": "/bin/sh", "PATH": "/sbin:/bin"} {
		if environ[name] != want {
			t.Errorf("%s=%s, want %s", name, environ[name], want)
		}
	}
	if m := j.OnSuccess.CronMail; !slices.Equal(m.To, []string{"alice"}) || j.OnFailure.CronMail != m {
		t.Errorf("mail to %v", m.To)
	}
	if j := jobNamed(t, cfg, "php:sessionclean"); !slices.ContainsFunc(j.Environment, func(v jobspec.EnvVar) bool { return v == jobspec.EnvVar{Key: "PATH", Value: "/usr/bin:/bin"} }) {
		t.Errorf("cron's own PATH is missing: %v", j.Environment)
	}
	j = jobNamed(t, cfg, "alice:mail")
	assert.Equal(t, "Europe/Berlin", j.Timezone, "time zone of the user's job")
	assert.Equal(t, "/srv", j.WorkingDirectory, "working directory from HOME")
	assert.Equal(t, "/bin/bash", j.Shell, "shell from SHELL")
	assert.Equal(t, "mail -s report ops", j.Command.Line, "command before the first percent sign")
	assert.Equal(t, "one\ntwo\n", j.Crontab.Input, "input after the first percent sign")
	assert.Nil(t, j.OnSuccess, "onSuccess with an empty MAILTO")
	assert.Nil(t, j.OnFailure, "onFailure with an empty MAILTO")
	assert.Contains(t, j.Environment, jobspec.EnvVar{Key: "LOGNAME", Value: "alice"}, "the crontab should not override LOGNAME")
	assert.Contains(t, j.Environment, jobspec.EnvVar{Key: "USER", Value: "ops"}, "the crontab should override USER")
}

// Nodes with different crontabs have the same job-set ID.
func TestMachineCrontabsAreNotPartOfTheJobSet(t *testing.T) {
	const job = "jobs: [{name: a, command: a, schedule: '@daily'}]\n"
	dir := directoryWith(t, map[string]string{"crontab": "1 * * * * alice x\n", "cron.d/a": "", "users/alice": "* * * * * y\n"})
	with, _ := loadMachine(t, dir, berlinRoot, job)
	without, diags := Load(Sources{Inline: []Inline{{"a.yaml", job}}, Host: berlinRoot})
	requireLoaded(t, without, diags)
	if len(with.Jobs) != 3 || with.JobSetID != without.JobSetID {
		t.Errorf("%d jobs, id %s, without crontabs %s", len(with.Jobs), with.JobSetID, without.JobSetID)
	}
}

func TestRefusedCrontabs(t *testing.T) {
	const good = "* * * * * alice good\n"
	var variables strings.Builder
	for i := range 100 {
		fmt.Fprintf(&variables, "V%d=x\n", i)
	}
	for _, test := range []struct {
		name, text string
		change     func(path string) error
		says       string
		file       string
	}{
		{"writable by the group", good, func(p string) error { return os.Chmod(p, 0o620) }, "other accounts can write", "cron.d/bad"},
		{"writable by all", good, func(p string) error { return os.Chmod(p, 0o602) }, "other accounts can write", "users/alice"},
		{"a hard link", good, func(p string) error { return os.Link(p, filepath.Dir(filepath.Dir(p))+"/second") }, "2 hard links", "cron.d/bad"},
		{"a directory", good, func(p string) error { _ = os.Remove(p); return os.Mkdir(p, 0o700) }, "not a regular file", "cron.d/bad"},
		{"a device that never ends", good, func(p string) error { _ = os.Remove(p); return os.Symlink("/dev/zero", p) }, "not a regular file", "cron.d/bad"},
		{"a user's link", good, func(p string) error { _ = os.Remove(p); return os.Symlink("/etc/passwd", p) }, "symbolic link", "users/alice"},
		{"an unknown owner", good, nil, `no account "bob"`, "users/bob"},
		{"an unknown account", "* * * * * bob x\n" + good, nil, `no account "bob"`, "cron.d/bad"},
		{"no account at all", "* * * * * /bin/x y\n", nil, "has no user column", "cron.d/bad"},
		{"an error", "61 * * * * alice x\n" + good, nil, "cannot be read", "cron.d/bad"},
		{"no newline at the end", strings.TrimSpace(good), nil, "does not end with a newline", "cron.d/bad"},
		{"too many variables", variables.String() + strings.Repeat(good, crontab.MaxInherited/100+1), nil, "more than 200000 variables", "users/alice"},
		{"too long", strings.Repeat("\n", crontabMaxLines+1), nil, "10000 lines", "cron.d/bad"},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := directoryWith(t, map[string]string{"crontab": "", "cron.d/ok": good, "users/.hidden": good, "users/tmp.x": good, test.file: test.text})
			if test.change != nil {
				if err := test.change(filepath.Join(dir, test.file)); err != nil {
					t.Fatal(err)
				}
			}
			cfg, diags := loadMachine(t, dir, berlinRoot, "jobs: [{name: mine, command: a, schedule: '@daily'}]\n")
			require.Len(t, cfg.Jobs, 2, "jobs")
			assert.Equal(t, "mine", cfg.Jobs[0].Name, "job of the YAML file")
			assert.Equal(t, "ok:good", cfg.Jobs[1].Name, "job of the valid crontab")
			if !slices.ContainsFunc(diags, func(d Diagnostic) bool {
				return d.Severity == Warning && d.File == filepath.Join(dir, test.file) && strings.Contains(d.Message, test.says)
			}) {
				t.Errorf("no warning says %q: %v", test.says, diags)
			}
		})
	}
}

// Cronie skips the line with an error and not the whole crontab.
func TestErrorInACrontabOfCronie(t *testing.T) {
	host := berlinRoot
	host.debian = false
	dir := directoryWith(t, map[string]string{"crontab": "61 * * * * alice x\n* * * * * alice good", "cron.d/a": "", "users/alice": ""})
	if cfg, diags := loadMachine(t, dir, host, ""); len(cfg.Jobs) != 1 || !strings.Contains(diags.Error(), "crontab:1") {
		t.Errorf("%d jobs, %v", len(cfg.Jobs), diags)
	}
}

// Invalid lines are skipped even when their errors are no longer listed.
func TestManyErrorsInACrontabOfCronie(t *testing.T) {
	host := berlinRoot
	host.debian = false
	text := strings.Repeat("61 * * * * alice x\n", diag.MaxDiagnostics+1) + "* * * * * bob x\n* * * * * alice good\n"
	dir := directoryWith(t, map[string]string{"crontab": text, "cron.d/a": "", "users/alice": ""})
	if cfg, _ := loadMachine(t, dir, host, ""); len(cfg.Jobs) != 1 || cfg.Jobs[0].Name != "crontab:good" {
		t.Errorf("%d jobs", len(cfg.Jobs))
	}
}

func TestNamesInCronD(t *testing.T) {
	const line = "* * * * * alice x\n"
	dir := directoryWith(t, map[string]string{"crontab": "", "users/alice": "", "cron.d/.placeholder": "# empty\n",
		"cron.d/good_Name-1": line, "cron.d/a.sh": line, "cron.d/a~": line, "cron.d/a.dpkg-old": line, "cron.d/#a#": line})
	cfg, diags := loadMachine(t, dir, berlinRoot, "")
	assert.Len(t, cfg.Jobs, 1, "jobs")
	assert.Len(t, diags, 4, "diagnostics about ignored files")
	assert.Empty(t, diags.Warnings(), "warnings")
}

// Recipients that could be a sendmail option or inject a header are rejected.
func TestMailRecipients(t *testing.T) {
	for value, want := range map[string][]string{
		"root":                           {"root"},
		"ops@example.org, a+b@x.example": {"ops@example.org", "a+b@x.example"},
		"-oQ/tmp":                        nil,
		"ops@example.org,-v":             nil,
		"a b":                            nil,
		"a\rBcc: b":                      nil,
		" ":                              nil,
	} {
		dir := directoryWith(t, map[string]string{"crontab": "", "cron.d/a": "", "users/alice": "MAILTO=\"" + value + "\"\n* * * * * x\n"})
		cfg, diags := loadMachine(t, dir, berlinRoot, "")
		var got []string
		if len(cfg.Jobs) == 1 && cfg.Jobs[0].OnSuccess != nil {
			got = cfg.Jobs[0].OnSuccess.CronMail.To
		}
		assert.Equal(t, want, got, "recipients of MAILTO=%q; diagnostics: %v", value, diags)
		if invalid := want == nil && value != " "; invalid {
			assert.NotEmpty(t, diags, "diagnostics of MAILTO=%q", value)
		}
	}
}

func TestMailHasTheTransferEncodingOfTheCrontab(t *testing.T) {
	dir := directoryWith(t, map[string]string{"crontab": "", "cron.d/a": "", "users/alice": "CONTENT_TRANSFER_ENCODING=base64\n@daily x\n"})
	cfg, _ := loadMachine(t, dir, berlinRoot, "")
	assert.Equal(t, "base64", jobNamed(t, cfg, "alice:x").OnSuccess.CronMail.TransferEncoding, "transfer encoding")
}

func TestNamesOfMachineJobs(t *testing.T) {
	names := func(lines string) []string {
		dir := directoryWith(t, map[string]string{"crontab": "", "cron.d/a": "", "users/alice": lines})
		cfg, _ := loadMachine(t, dir, berlinRoot, "")
		var names []string
		for _, j := range cfg.Jobs {
			names = append(names, j.Name)
		}
		return names
	}
	before := names("1 * * * * /opt/a one\n2 * * * * /opt/a two\n3 * * * * /opt/b\n")
	after := names("# comment\n9 * * * * /opt/c\n5 * * * * /opt/b\n1 * * * * /opt/a one\n2 * * * * /opt/a two\n")
	require.Len(t, before, 3, "names before the edit")
	assert.NotEqual(t, before[0], before[1], "names of two entries with the same program")
	assert.Equal(t, []string{"alice:c", before[2], before[0], before[1]}, after, "names after the edit")
	if got := names("1 * * * * x\n2 * * * * x\n"); len(got) != 2 || got[0] == got[1] {
		t.Errorf("the same command twice: %q", got)
	}
}

func TestProgramOf(t *testing.T) {
	for command, want := range map[string]string{
		"/usr/local/bin/backup -v":                                                     "backup",
		"cd / && run-parts --report /etc/cron.hourly":                                  "cron.hourly",
		"test -x /usr/sbin/anacron || { cd / && run-parts --report /etc/cron.daily; }": "cron.daily",
		"command -v debian-sa1 > /dev/null && debian-sa1 1 1":                          "debian-sa1",
		"if [ -x /usr/bin/mandb ]; then /usr/bin/mandb -q; fi":                         "mandb",
		"PASSWORD=secret nice -n 10 tar cf /dev/null /":                                "tar",
		`PASSWORD="a;secret" tar`:                                                      "job",
		`p@ss`:                                                                         "job",
		"":                                                                             "job",
	} {
		if got := programOf(command); got != want {
			t.Errorf("%q is called %q, want %q", command, got, want)
		}
	}
}

func TestProgramIsNoPartOfAValue(t *testing.T) {
	for name, c := range map[string]struct{ command, want string }{
		"escaped separator":     {`PW=a\&hunter2 dump shop`, "dump"},
		"escaped space":         {`PW=a\ hunter2 dump`, "dump"},
		"braces":                {`PW=a{hunter2}b dump`, "dump"},
		"default of a variable": {`PW=${PW:-a hunter2}b dump`, "dump"},
		"backticks":             {"PW=`echo hunter2 | rev` dump", "dump"},
		"exported":              {`export PW=a\;hunter2; dump`, "dump"},
		"before a quote":        {`PW=a\|hunter2'!' dump`, "job"},
		"option":                {`$DUMP -pa\&hunter2`, "job"},
		"separate argument":     {`~/bin/sync --password a\;hunter2`, "job"},
		"user and password":     {`$CURL -u app:a\&hunter2 example.org`, "job"},
		"argument with braces":  {`~/bin/sync a{hunter2}b`, "job"},

		// These names show no value, and must stay as they are.
		"command substitution":   {`PW=$(cat /pw) dump`, "cat"},
		"reference":              {`DIR=${HOME}/a dump`, "HOME"},
		"value like the program": {`NAME=dump dump`, "dump"},
		"end of -exec":           {`find /tmp -exec rm {} \;`, "find"},
		"no guess":               {`PW=a\&b@c dump`, "job"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := programOf(c.command); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// A machine whose cron still runs would start every job twice.
func TestEntriesOfARunningCronAreHeld(t *testing.T) {
	dir := directoryWith(t, map[string]string{"crontab": "@daily alice x\n", "cron.d/a": "@daily alice y\n", "users/alice": ""})
	running := berlinRoot
	running.cron = true
	_, diags := loadMachine(t, dir, running, "")
	assert.Empty(t, diags, "diagnostics for files that cron does not read")

	link := filepath.Join(t.TempDir(), "cron.d")
	require.NoError(t, os.Symlink(filepath.Join(dir, "cron.d"), link))
	defer func(usual []string) { cronPaths = usual }(cronPaths)
	cronPaths = []string{link}
	assert.True(t, readByCron(filepath.Join(dir, "cron.d", "a"), false), "cron reads a single file of its directory")

	cfg, diags := loadMachine(t, dir, running, "")
	require.Len(t, diags, 1, "diagnostics")
	assert.True(t, diags[0].Ignored, "the warning should be a problem")
	assert.Regexp(t, "^cron is running on this machine", diags[0].Message, "text of the warning")
	assert.True(t, jobNamed(t, cfg, "a:y").Crontab.Held, "the entry that cron reads should be held")
	assert.False(t, jobNamed(t, cfg, "crontab:x").Crontab.ReadByCron, "cron does not read the other entry")
	assert.False(t, CronChanged(cfg, running), "cron still runs")
	assert.True(t, CronChanged(cfg, berlinRoot), "cron has stopped")

	cfg, diags = loadMachine(t, dir, berlinRoot, "")
	assert.Empty(t, diags, "diagnostics without cron")
	assert.True(t, CronChanged(cfg, running), "cron has started")
}

// Only cronie supports CRON_TZ. In both crons, a step larger than its field matches the field's first
// value.
func TestTimesOfMachineCrontabs(t *testing.T) {
	dir := directoryWith(t, map[string]string{"crontab": "CRON_TZ=Asia/Tokyo\n*/60 */24 * */12 * alice x\n", "cron.d/a": "", "users/alice": ""})
	for _, debian := range []bool{true, false} {
		host := berlinRoot
		host.debian = debian
		cfg, diags := loadMachine(t, dir, host, "")
		zone, warnings := "Asia/Tokyo", 3
		if debian {
			zone, warnings = "Europe/Berlin", 4
		}
		if len(cfg.Jobs) != 1 || len(diags) != warnings {
			t.Fatalf("debian %v: %d jobs, %v", debian, len(cfg.Jobs), diags)
		}
		if j := cfg.Jobs[0]; j.Timezone != zone || j.Schedule.Canonical() != mustCanonical(t, "0 0 * 1 *") {
			t.Errorf("debian %v: %s in %s", debian, j.Schedule, j.Timezone)
		}
	}
}

// In cronie, an empty CRON_TZ returns to the machine's zone.
func TestEmptyZoneOfCronie(t *testing.T) {
	dir := directoryWith(t, map[string]string{"crontab": "CRON_TZ=Asia/Tokyo\nCRON_TZ=\n@daily alice x\n", "cron.d/a": "", "users/alice": ""})
	cfg, diags := loadMachine(t, dir, testHost{root: true, zone: "Europe/Berlin"}, "")
	if zone := jobNamed(t, cfg, "crontab:x").Timezone; zone != "Europe/Berlin" || len(diags) > 0 {
		t.Errorf("in %s: %v", zone, diags)
	}
}

func mustCanonical(t *testing.T, text string) string {
	t.Helper()
	s, err := schedule.Parse(text, schedule.DayMatchOr)
	if err != nil {
		t.Fatal(err)
	}
	return s.Canonical()
}

func TestDefaultsThatMissCrontabEntries(t *testing.T) {
	const shell = "{report: {shell: {command: x}}}"
	for name, c := range map[string]struct {
		text  string
		notes int
	}{
		"reports":         {"defaults: {onPermanentFailure: " + shell + ", onMiss: " + shell + "}", 1},
		"with onProblem":  {"defaults: {onMiss: " + shell + "}\nonProblem: " + shell, 0},
		"the mail server": {"defaults: {onFailure: {report: {mail: {from: a@b.example, to: c@b.example}}}}", 0},
		"other keys":      {"defaults: {executionTimeout: 60}", 1},
	} {
		t.Run(name, func(t *testing.T) {
			dir := directoryWith(t, map[string]string{"crontab": "17 * * * * alice true\n", "cron.d/empty": "", "users/alice": ""})
			cfg, diags := loadMachine(t, dir, berlinRoot, c.text+"\njobs: []")
			if len(diags) != c.notes || len(diags.Notes()) != c.notes {
				t.Errorf("want %d notes: %v", c.notes, diags)
			}
			if plain, _ := loadMachine(t, dir, berlinRoot, ""); cfg.JobSetID != plain.JobSetID {
				t.Error("the job-set ID has changed")
			}
		})
	}
}

// Each ignored part becomes a problem, and any of them may be the only one in a message.
func TestIgnoredPartsOfACrontabNameTheLineAndTheError(t *testing.T) {
	for line, says := range map[string]string{
		"15 3 * * * /bin/dump":  "no user column",
		"15 3 * * * bob dump":   `no account "bob"`,
		"61 3 * * * alice dump": "61",
		"15 3 * * alice dump":   "no command",
		"15 3 * * * dump":       "no command",
	} {
		dir := directoryWith(t, map[string]string{"crontab": "@daily alice x\n" + line + "\n", "cron.d/a": "", "users/alice": ""})
		_, diags := loadMachine(t, dir, berlinRoot, "")
		if len(diags) == 0 {
			t.Errorf("%s: no warning", line)
		}
		for _, d := range diags {
			namesLine := d.Line == 2 || strings.Contains(d.Hint, "line 2")
			assert.True(t, namesLine, "%s: the diagnostic should name line 2: %v", line, d)
			assert.True(t, d.Ignored, "%s: the diagnostic should be marked as ignored: %v", line, d)
			assert.Contains(t, d.Reason(), says, "reason for ignoring %q", line)
		}
	}
}

func TestPercentIsNotedOnAlpine(t *testing.T) {
	const text = "@daily dump $(date +\\%F)\n@daily copy $(date +%F)\n"
	alpine := cronieRoot
	alpine.files = map[string]string{"/etc/alpine-release": "3.20.0"}
	_, diags := loadUserCrontab(t, alpine, text)
	require.Len(t, diags, 1, "diagnostics on Alpine")
	assert.Equal(t, Note, diags[0].Severity, "severity")
	assert.Equal(t, 2, diags[0].Line, "line of the note")

	_, diags = loadUserCrontab(t, cronieRoot, text)
	assert.Empty(t, diags, "diagnostics with cronie")
}
