package config

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

var cronieRoot = testHost{root: true, zone: "Europe/Berlin"}

// loadUserCrontab loads the crontab of alice.
func loadUserCrontab(t *testing.T, host testHost, text string) (*Config, Diagnostics) {
	t.Helper()
	return loadMachine(t, directoryWith(t, map[string]string{"crontab": "", "cron.d/a": "", "users/alice": text}), host, "")
}

// Each reader is Debian's cron (d), cronie (c) or a crontab in the configuration (f). The others reject the
// schedule, unless another row names them.
func TestSchedulesAsInCron(t *testing.T) {
	type row struct {
		readers, want string
		rule          schedule.DayMatch
		warns         bool
	}
	const or, and = schedule.DayMatchOr, schedule.DayMatchAnd
	const never = "0 0 31 2 *"
	for text, rows := range map[string][]row{
		"*/60 * * * *":                           {{"dcf", "0 * * * *", or, true}},
		"0-59/60 5-23/99999999999 * * *":         {{"dcf", "0 5 * * *", or, true}},
		"0 0 */60 * *":                           {{"dcf", "0 0 1 * *", or, true}},
		"0 0 */60 * mon":                         {{"dcf", "0 0 1 * mon", and, true}},
		"0 0 13 * */8":                           {{"dcf", "0 0 13 * sun", and, true}},
		"0 0 1-31/60 * mon":                      {{"dcf", "0 0 1 * mon", or, true}},
		"0 22-6 * * *":                           {{"dc", never, or, true}},
		"0 22-6,12 * Nov-Feb,JUN *":              {{"dc", "0 12 * 6 *", or, true}},
		"0 0 * * fri-mon":                        {{"dc", never, or, true}},
		"0 0 15 * fri-mon":                       {{"dc", "0 0 15 * *", or, true}},
		"0 0 20-10 * 5-7":                        {{"dc", "0 0 * * 0,5,6", or, true}},
		"0 0 20-10 * 5-1":                        {{"dc", never, or, true}},
		"0 0 * * sat-sun":                        {{"d", never, or, true}, {"cf", "0 0 * * 6,0", or, false}},
		"0 0 * * 1-0":                            {{"d", never, or, true}, {"cf", "0 0 * * *", or, false}},
		"0 0 * * 0-0":                            {{"dc", "0 0 * * 0", or, false}, {"f", "0 0 * * *", or, true}},
		"0 0 2,*/10 * mon":                       {{"dc", "0 0 1,2,11,21,31 * mon", or, false}, {"f", "0 0 2,*/10 * mon", or, false}},
		"0 0 * * 5#2":                            {{"d", "0 0 * * 5", or, true}, {"cf", "0 0 * * 5#2", or, false}},
		"*5 1-3-5 **/2 1.5,7 *":                  {{"d", "* 1-3 * 1 *", or, true}},
		"7~7 0 * * *":                            {{"d", "7 0 * * *", or, true}, {"c", "7 0 * * *", or, false}},
		"5/30 */24 L * ?":                        {{"dcf", "5/30 0 L * *", or, true}},
		strings.Repeat("1,", 3000) + "2 0 * * *": {{"dcf", "1,2 0 * * *", or, false}},
		"60 * * * *":                             nil,
		"*/0 * * * *":                            nil,
		"1- * * * *":                             nil,
		"1,,2 * * * *":                           nil,
		"~60 * * * *":                            nil,
		"0 0 * * monday":                         nil,
	} {
		for reader, host := range map[string]testHost{"d": berlinRoot, "c": cronieRoot, "f": {root: true, zone: "UTC"}} {
			cfg, diags := Load(Sources{Inline: []Inline{{"a.crontab", text + " x\n"}}, Host: host})
			if reader != "f" {
				cfg, diags = loadUserCrontab(t, host, text+" x\n")
			}
			i := slices.IndexFunc(rows, func(r row) bool { return strings.Contains(r.readers, reader) })
			if loaded := cfg != nil && len(cfg.Jobs) == 1; loaded != (i >= 0) {
				t.Errorf("%.40s, reader %s: loaded %v: %v", text, reader, loaded, diags)
			} else if loaded {
				want, err := schedule.Parse(rows[i].want, rows[i].rule)
				if err != nil {
					t.Fatal(err)
				}
				if got := cfg.Jobs[0].Schedule.Canonical(); got != want.Canonical() || rows[i].warns != (len(diags.Warnings()) > 0) {
					t.Errorf("%.40s, reader %s: %s, want %s; %v", text, reader, got, want.Canonical(), diags)
				}
			}
		}
	}
}

// The value of ~ is within its range, differs between jobs, and survives a reload.
func TestRandomRangesOfCronie(t *testing.T) {
	var text strings.Builder
	for i := range 40 {
		text.WriteString("10~12 ~1 30~ ~ * job" + strconv.Itoa(i) + "\n")
	}
	dir := directoryWith(t, map[string]string{"crontab": "", "cron.d/a": "", "users/alice": text.String()})
	first, _ := loadMachine(t, dir, cronieRoot, "")
	again, _ := loadMachine(t, dir, cronieRoot, "")
	times := map[string]bool{}
	for i, j := range first.Jobs {
		if !lazyregexp.New(`^1[012] [01] 3[01] (?:[1-9]|1[012]) \*$`)().MatchString(j.ScheduleText) || j.ScheduleText != again.Jobs[i].ScheduleText {
			t.Errorf("%s, then %s", j.ScheduleText, again.Jobs[i].ScheduleText)
		}
		times[j.ScheduleText] = true
	}
	if len(first.Jobs) != 40 || len(times) < 10 {
		t.Errorf("%d jobs at %d times", len(first.Jobs), len(times))
	}
}

// No line that Debian's cron accepts costs the other jobs of the file.
func TestLinesThatCronAccepts(t *testing.T) {
	for line, command := range map[string]string{
		"# M\xfcller \x1b\x00\r not a line\n": "",
		"# no newline":                        "",
		"  ":                                  "",
		"=x\n":                                "",
		"a\"b=\xe4\x07\n":                     "",
		"* * * * *\n":                         "",
		"@daily %input\n":                     "",
		"@daily echo gr\xfc\xdf \x1b[1m\n":    "echo gr\xfc\xdf \x1b[1m",
		"@daily tr -d '\r'\n":                 "tr -d '\r'",
		"@daily 7 x\n":                        "7 x",
		"0 0 * * * 2030 x\n":                  "2030 x",
		"0 0 * * * -n x\n":                    "-n x",
	} {
		cfg, diags := loadUserCrontab(t, berlinRoot, "@daily good\n"+line)
		var commands []string
		for _, j := range cfg.Jobs {
			commands = append(commands, j.Command.Line)
		}
		want := slices.DeleteFunc([]string{"good", command}, func(s string) bool { return s == "" })
		assert.Equal(t, want, commands, "commands with the line %q; diagnostics: %v", line, diags)
	}
}

// Commands that differ only in bytes that are not UTF-8 are different jobs.
func TestLatin1InTheJobSet(t *testing.T) {
	id := func(command string) string {
		return mustLoad(t, testHost{}, goldenFile{"a.crontab", "@daily " + command + "\n"}).JobSetID
	}
	if id("echo \xe4") == id("echo \xf6") {
		t.Error("the same job-set ID")
	}
}

func TestFilesOfCronie(t *testing.T) {
	const line = "* * * * * alice x\n"
	long := strings.Repeat("n", 200)
	files := map[string]string{"crontab": "", "users/alice": ""}
	for _, name := range []string{"a.sh", "b \u202e", long, ".a", "#a", "a~", "a.rpmnew", "a.rpmsave", "a.rpmorig"} {
		files["cron.d/"+name] = line
	}
	dir := directoryWith(t, files)
	if err := os.Link(dir+"/cron.d/a.sh", dir+"/second"); err != nil {
		t.Fatal(err)
	}
	cfg, diags := loadMachine(t, dir, cronieRoot, "")
	for _, name := range []string{"a.sh:x", "b _:x", long[:114] + ":x"} {
		jobNamed(t, cfg, name)
	}
	assert.Len(t, cfg.Jobs, 3, "jobs")
	assert.Len(t, diags, 6, "each ignored file should have a diagnostic")
	assert.Empty(t, diags.Warnings(), "warnings")
}

func TestMailOfCronie(t *testing.T) {
	const text = "DOMAIN=example.org\nMAILTO=$USER@${DOMAIN},ops$UNSET\nMAILFROM=cron-$LOGNAME@$DOMAIN\n@daily -n  x\n"
	cfg, diags := loadUserCrontab(t, cronieRoot, text)
	j := jobNamed(t, cfg, "alice:x")
	require.Empty(t, diags, "diagnostics")
	require.Equal(t, "x", j.Command.Line, "command")
	require.True(t, j.OnSuccess.CronMail.OnlyNonzeroExit, "-n should limit mail to runs with a nonzero exit code")
	assert.Equal(t, []string{"alice@example.org", "ops"}, j.OnFailure.CronMail.To, "recipients")
	assert.Equal(t, "cron-alice@example.org", j.OnFailure.CronMail.From, "sender")
	if cfg, _ = loadUserCrontab(t, berlinRoot, text); cfg.Jobs[0].OnFailure != nil {
		t.Error("Debian's cron does not expand MAILTO")
	}
}

func TestDefaultPath(t *testing.T) {
	for _, test := range []struct{ release, environment, want string }{
		{"ID=debian", `PATH="/opt"`, "/usr/bin:/bin"},
		{"ID=fedora", `PATH="/opt"`, "/usr/bin:/bin:/usr/sbin:/sbin"},
		{"ID=ubuntu\nID_LIKE=debian", `PATH="/opt:/snap/bin"`, "/opt:/snap/bin"},
		{"ID=linuxmint\nID_LIKE=\"ubuntu debian\"", "", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
		{"ID=ubuntu\nUBUNTU_CODENAME=focal", `PATH="/opt"`, "/usr/bin:/bin"},
	} {
		host := testHost{root: true, debian: test.release != "ID=fedora", files: map[string]string{"/etc/os-release": test.release, "/etc/environment": test.environment}}
		if cfg, _ := loadUserCrontab(t, host, "@daily x\n"); !slices.Contains(cfg.Jobs[0].Environment, jobspec.EnvVar{Key: "PATH", Value: test.want}) {
			t.Errorf("%q: %v, want %s", test.release, cfg.Jobs[0].Environment, test.want)
		}
	}
}
