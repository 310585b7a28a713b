package config

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// numbered repeats a text n times, and replaces # with the number of each copy.
func numbered(n int, text string) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(strings.ReplaceAll(text, "#", strconv.Itoa(i)))
	}
	return b.String()
}

func flowJob(keys string) string { return "{name: j#, command: x, schedule: '@daily', " + keys + "}," }

func hclJob(body string) string {
	return "job \"a\" {\ncommand = \"x\"\nschedule = \"@daily\"\n" + body + "\n}\n"
}

// dimensions are configurations that grow in one direction: each part between < and > is repeated.
// Each can include the files 0.yaml, 1.yaml and so on.
var dimensions = []struct {
	file, text, included string
	invalid              bool
}{
	{file: "includes.yaml", text: "include: [<#.yaml,>]\njobs: [" + flowJob("") + "]", included: "defaults: {shell: sh, environment: [{key: A#, value: b}]}"},
	{file: "inherited-variables.yaml", text: "defaults: {environment: [<{key: A#, value: b},>]}\njobs: [<" + flowJob("") + "\n>]"},
	{file: "parameters.yaml", text: "jobs: [" + flowJob("parameters: [<{name: A#},>]") + "]"},
	{file: "secrets.yaml", text: "jobs: [<" + flowJob("user: 1234, group: 1234, healthchecks: {url: {fromEnvVar: S#}}") + "\n>]"},
	{file: "unknown-keys.yaml", text: "<key#: x\n>", invalid: true},
	{file: "unknown-zones.yaml", text: "jobs: [<" + flowJob("timezone: Europe/Berln") + "\n>]", invalid: true},
	{file: "keys.hcl", text: hclJob("environment {\n<A# = 1\n>}")},
	{file: "long-line.hcl", text: hclJob(`nodes = [<"n#",>]`)},
	{file: "variables.crontab", text: "<A#=b\n><@daily x\n>"},
}

// dimensionLoader writes dimensions[i] with n repetitions, and returns a function that loads it.
func dimensionLoader(tb testing.TB, i, n int) func() {
	d, dir := dimensions[i], tb.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			tb.Fatal(err)
		}
	}
	parts := strings.Split(strings.ReplaceAll(d.text, ">", "<"), "<")
	for k := 1; k < len(parts); k += 2 {
		parts[k] = numbered(n, parts[k])
	}
	write(d.file, strings.Join(parts, ""))
	for k := 0; k < n && d.included != ""; k++ {
		write(strconv.Itoa(k)+".yaml", strings.ReplaceAll(d.included, "#", strconv.Itoa(k)))
	}
	return func() {
		if _, ds := Load(Sources{Files: []string{filepath.Join(dir, d.file)}, Host: testHost{root: true}}); ds.HasErrors() != d.invalid {
			tb.Fatalf("%s: HasErrors is %t, want %t:\n%v", d.file, ds.HasErrors(), d.invalid, ds)
		}
	}
}

// BenchmarkGrowth also shows quadratic work that allocates nothing.
func BenchmarkGrowth(b *testing.B) {
	for i, d := range dimensions {
		for _, n := range []int{500, 5000} {
			b.Run(fmt.Sprintf("%s/n=%d", d.file, n), func(b *testing.B) {
				load := dimensionLoader(b, i, n)
				for b.Loop() {
					load()
				}
			})
		}
	}
}

func TestAllocationGrowsLinearly(t *testing.T) {
	allocated := func(load func()) uint64 {
		load() // fills the caches of the process
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		load()
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	for i, d := range dimensions {
		if small, large := allocated(dimensionLoader(t, i, 50)), allocated(dimensionLoader(t, i, 500)); large > 30*small {
			t.Errorf("%s: %d bytes, and %d for ten times the input", d.file, small, large)
		}
	}
}

func TestProblemsInOneLongLine(t *testing.T) {
	_, ds := loadFiles(t, testHost{}, yamlFile("jobs: ["+numbered(500, flowJob("utc: maybe"))+"]"))
	ds = ds.Errors()
	if len(ds) != 500 {
		t.Fatalf("got %d errors, want 500: %.500v", len(ds), ds)
	}
	assert.NotEmpty(t, ds[0].Source, "excerpt of the first error")
	assert.Empty(t, ds[499].Source, "excerpt of the last error")
	assert.NotZero(t, ds[499].Column, "column of the last error")
}

func TestLongIncludeCycle(t *testing.T) {
	var files []goldenFile
	for i := range 30 {
		files = append(files, goldenFile{fmt.Sprintf("%d.yaml", i), fmt.Sprintf("include: [%d.yaml]", (i+1)%30)})
	}
	_, ds := loadFiles(t, testHost{}, files...)
	assert.Contains(t, ds.Error(), "9.yaml → … → ", "the error should abbreviate the cycle")
	assert.NotContains(t, ds.Error(), "15.yaml", "the error should omit the middle of the cycle")
}

func TestParametersLeaveSharedEnvironment(t *testing.T) {
	cfg := mustLoad(t, testHost{}, yamlFile(`
defaults: {environment: [{key: A, value: shared}]}
jobs:
  - {name: a, command: x, schedule: '@daily'}
  - {name: b, command: x, schedule: '@daily', parameters: [{name: A, default: own}]}
  - {name: c, command: x, schedule: '@daily'}
`))
	for i, want := range []string{"shared", "own", "shared"} {
		if got := cfg.Jobs[i].Environment; len(got) != 1 || got[0].Value != want {
			t.Errorf("job %d: %v, want %s", i, got, want)
		}
	}
}

func TestJobsShareInheritedValues(t *testing.T) {
	cfg := mustLoad(t, testHost{root: true}, yamlFile(`
defaults: {user: 1234, group: 1234, statsd: {host: h, port: 1, prefix: p}, onFailure: {report: {shell: {command: x}}}}
jobs:
  - {name: a, command: x, schedule: '@daily'}
  - {name: b, command: x, schedule: '@daily', onFailure: {retry: {maximumRetries: 1}}}
  - {name: c, command: x, schedule: '@daily', group: 5, onFailure: {report: {shell: {command: own}}}}
`))
	a, b, c := cfg.Jobs[0], cfg.Jobs[1], cfg.Jobs[2]
	assert.Same(t, a.OnFailure, b.OnFailure, "inherited onFailure")
	assert.Same(t, a.Statsd, b.Statsd, "inherited statsd")
	assert.Same(t, a.User, b.User, "inherited user")
	assert.Same(t, a.Group, b.Group, "inherited group")
	assert.Same(t, a.RunAs, b.RunAs, "inherited account")

	assert.Equal(t, "x", a.OnFailure.Shell.Line, "inherited report command")
	assert.Equal(t, "own", c.OnFailure.Shell.Line, "overridden report command")
	assert.Equal(t, uint32(1234), *a.RunAs.GID, "inherited GID")
	assert.Equal(t, uint32(5), *c.RunAs.GID, "overridden GID")
}

func TestCrontabEntriesShareVariables(t *testing.T) {
	jobs := mustLoad(t, testHost{}, goldenFile{"a.crontab", "SHELL=/bin/a\nA=1\n@daily x\n@daily x\nA=2\n@daily x\nSHELL=/bin/b\n@daily x\n"}).Jobs
	for i, want := range []string{"/bin/a 1", "/bin/a 1", "/bin/a 2", "/bin/b 2"} {
		if got := jobs[i].Shell + " " + jobs[i].Environment[1].Value; got != want {
			t.Errorf("entry %d: got %s, want %s", i, got, want)
		}
	}
	if !identical(jobs[0].Environment, jobs[1].Environment) {
		t.Error("the first two entries have separate copies")
	}
}

// countingHost counts lookups of accounts. On a real host each can start a process.
type countingHost struct {
	testHost
	lookups int
}

func (h *countingHost) LookupUser(key string, scope LookupScope) (Account, error) {
	h.lookups++
	return h.testHost.LookupUser(key, scope)
}

func TestFirstWordIsLookedUpOnce(t *testing.T) {
	host := &countingHost{}
	mustLoad(t, host, goldenFile{"a.crontab", numbered(5, "@daily report customer#\n")})
	if host.lookups != 1 {
		t.Errorf("%d lookups", host.lookups)
	}
}
