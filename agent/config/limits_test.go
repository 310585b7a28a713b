package config

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Inputs that would exhaust an unbounded parser cause an error and use bounded memory. The largest
// valid file needs about 500 MB in the worst case.
func TestLimits(t *testing.T) {
	testutil.Costly(t)
	const most = 1 << 30
	dir := t.TempDir()
	for _, tt := range []struct {
		name string
		text []byte
	}{
		{"line.yaml", nil}, // nil stands for 100 MB without a line end
		{"line.hcl", nil},
		{"line.crontab", nil},
		{"values.yaml", append([]byte("["), bytes.Repeat([]byte("1,"), 2<<20)...)},
		{"commas.crontab", append([]byte("0"), append(bytes.Repeat([]byte(",0"), 1<<20), []byte(" * * * * x\n")...)...)},
	} {
		path := filepath.Join(dir, tt.name)
		if err := os.WriteFile(path, tt.text, 0o600); err != nil {
			t.Fatal(err)
		}
		if tt.text == nil {
			if err := os.Truncate(path, 100<<20); err != nil {
				t.Fatal(err)
			}
		}
		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		cfg, ds := Load(Sources{Files: []string{path}, Host: testHost{}})
		runtime.ReadMemStats(&after)
		if tt.name != "commas.crontab" {
			assert.Nil(t, cfg, "%s should be rejected", tt.name)
			assert.NotEmpty(t, ds.Errors(), "errors in %s", tt.name)
		}
		if taken := after.TotalAlloc - before.TotalAlloc; taken > most {
			t.Errorf("%s took %d MB", tt.name, taken>>20)
		}
		if rendered := ds.Error(); len(rendered) > 4096 {
			t.Errorf("%s: %d bytes of messages", tt.name, len(rendered))
		}
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
}

// Deep nesting and long runs of tokens are rejected with their line and limit, before a parser
// allocates memory for all of them.
func TestSyntaxLimits(t *testing.T) {
	testutil.Costly(t)
	const size, most = 2_000_000, 200 << 20
	for _, tt := range []struct{ file, begin, repeated, want string }{
		{"a.hcl", "\nx = ", "[", "2:105: error: the file is nested deeper than the limit of 100 levels"},
		{"a.hcl", "x = ", "(", "100 levels"},
		{"a.hcl", "x = ", "{a=", "100 levels"},
		{"a.hcl", "", "a {\n", "101:3: error: the file is nested"},
		{"a.hcl", `x = "`, `${"`, "1:6: error: \"${…}\" is a template"},
		{"a.hcl", `x = "${`, "[", "is a template"},
		{"a.hcl", "x = <<A\n", "${<<A\n", "is a template"},
		{"a.hcl", "x = ", "!", "250000 tokens"},
		{"a.hcl", "x = ", "-", "250000 tokens"},
		{"a.hcl", "x = ", "a?b:", "250000 tokens"},
		{"a.hcl", "x = a", "[0]", "250000 tokens"},
		{"a.hcl", "x = [", "1,\n", "250000 tokens"},
		{"a.hcl", "jobs = [", "{},", "250000 tokens"},
		{"a.hcl", "", "]", "250000 tokens"},
		{"a.hcl", "", "/* ", "1:1: error"},
		{"a.hcl", "", "word\n", "1:1: error"},
		{"a.hcl", "x = ", "1", "1000 characters"},
		{"a.hcl", `x = "`, "$a", "1:5: error: this string has more than the limit of 10000"},
		{"a.hcl", "x = <<A\n", "a\n", "10000 line breaks"},
		{"a.hcl", `x = "`, "a", "1 MiB"},
		{"a.yaml", "\n", "[", "2:101: error: the file is nested deeper than the limit of 100 levels"},
		{"a.yaml", "", "{a: ", "100 levels"},
		{"a.yaml", "", "? ", "100 levels"},
		{"a.yaml", "", "- ", "100 levels"},
		{"a.yaml", strings.Repeat("\n", 100_000), ",", "100001:1997152: error: the file has more than the limit of 2097152 values"},
		{"a.json", "", `{"a":`, "100 levels"},
	} {
		file := goldenFile{tt.file, tt.begin + strings.Repeat(tt.repeated, size/len(tt.repeated))}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, ds := loadFiles(t, testHost{}, file)
		runtime.ReadMemStats(&after)
		input := fmt.Sprintf("%s with repeated %q", tt.file, tt.repeated)
		require.NotEmpty(t, ds.Errors(), "errors in %s", input)
		assert.Contains(t, ds[0].Error(), tt.want, "first error in %s", input)
		assert.LessOrEqual(t, after.TotalAlloc-before.TotalAlloc, uint64(most), "bytes allocated for %s", input)
	}
}

// Wide and deep include trees load, and every file is read once.
func TestManyIncludes(t *testing.T) {
	const n = 1000
	job := func(i int) string {
		return fmt.Sprintf("jobs: [{name: j%d, command: x, schedule: '@hourly'}]\n", i)
	}
	var wide, deep []goldenFile
	var all []string
	for i := range n {
		all = append(all, "w"+strconv.Itoa(i)+".yaml")
		wide = append(wide, goldenFile{all[i], job(i)})
		text := job(i)
		if i+1 < n {
			text = "include: [d" + strconv.Itoa(i+1) + ".yaml, d" + strconv.Itoa(n-1) + ".yaml]\n" + text
		}
		deep = append(deep, goldenFile{"d" + strconv.Itoa(i) + ".yaml", text})
	}
	root := yamlFile("include: [" + strings.Join(all, ", ") + "]\n")
	for name, files := range map[string][]goldenFile{"wide": append([]goldenFile{root}, wide...), "deep": deep} {
		if cfg := mustLoad(t, testHost{}, files...); len(cfg.Jobs) != n {
			t.Errorf("%s: %d jobs", name, len(cfg.Jobs))
		}
	}
}

// The list of problems is truncated, with a message.
func TestManyProblems(t *testing.T) {
	cfg, ds := loadFiles(t, testHost{}, yamlFile("jobs:\n"+strings.Repeat("  - {nam: x}\n", 3000)))
	assert.Nil(t, cfg, "the configuration should be rejected")
	if len(ds) != diag.MaxDiagnostics+1 {
		t.Fatalf("got %d diagnostics, want %d and a summary", len(ds), diag.MaxDiagnostics)
	}
	assert.Empty(t, ds[len(ds)-1].File, "the summary should not name a file")
}

// A configuration beyond the limits is rejected before its jobs are checked.
func TestManyJobs(t *testing.T) {
	testutil.Costly(t)
	cfg, ds := loadFiles(t, testHost{}, goldenFile{"a.crontab", strings.Repeat("@hourly x\n", MaxJobs+1)})
	require.Len(t, ds, 1, "diagnostics of one crontab with too many jobs")
	assert.Nil(t, cfg, "the crontab should be rejected")
	assert.Zero(t, ds[0].Line, "the error should be about the whole file")

	half := goldenFile{"half.crontab", strings.Repeat("@hourly x\n", MaxJobs/2)}
	other := goldenFile{"other.crontab", half.text + "@hourly x\n"}
	cfg, ds = loadFiles(t, testHost{}, yamlFile("include: [half.crontab, other.crontab, absent.yaml]\n"), half, other)
	require.Len(t, ds, 1, "diagnostics of two crontabs with too many jobs in total")
	assert.Nil(t, cfg, "the two crontabs should be rejected")
	assert.ErrorContains(t, ds[0], "other.crontab: error: the configuration has more jobs than the limit of 100000")
}
