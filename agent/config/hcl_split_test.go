package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A file of several parts gives the same jobs and the same positions as a short one.
func TestHCLInParts(t *testing.T) {
	testutil.Costly(t)
	const n = 2000
	jobs := numbered(n, "job \"j#\" {\n  schedule = \"@daily\"\n  command = <<-EOT\n  echo \"{ $${A} #\n  EOT\n}\n")
	if len(jobs) < 2*hclPartSize {
		t.Fatal("the file is too short")
	}
	if cfg := mustLoad(t, testHost{}, goldenFile{"a.hcl", jobs}); len(cfg.Jobs) != n {
		t.Errorf("%d jobs", len(cfg.Jobs))
	}
	for last, want := range map[string]string{
		`data_dir = "/b"`: `:1: error: the key "dataDir" is already defined at line 1`,
		`x = 1 + 1`:       `:7: error: "+" is not expected`,
		`job {`:           ":5: error: unclosed configuration block",
	} {
		_, ds := loadFiles(t, testHost{}, goldenFile{"a.hcl", "data_dir = \"/a\"\n" + jobs + last})
		if want = fmt.Sprint(6*n+2, want); !strings.Contains(ds.Error(), want) {
			t.Errorf("want %q in %.300v", want, ds)
		}
	}
}

func TestHCLTokenLimitAppliesPerJob(t *testing.T) {
	text := "\ufeffjobs = [" + strings.Repeat(`{name = "a", command = "b"},`, maxHCLTokens/5) + "]"
	if _, ds := splitHCL(&source{text: readfile.UTF8([]byte(text))}, hclPartSize); ds != nil {
		t.Error(ds)
	}
}

// The splitter agrees with the library: the parts of a valid file are valid, and have all its statements.
func FuzzSplitHCL(f *testing.F) {
	addSeeds(f, ".hcl")
	for _, seed := range []string{
		"a = \"\\\"$${ %%{ $$${ \\\\\"\nb = 1 # \"\n/* [\n */ c = [ // ]\n1]\n",
		"a = <<A\r\n\"$\r\nA b\r\n\\\r\n  A \r\nb = <<-é\n$${\né\nc = 1\n",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		src := &source{text: unixLines(readfile.UTF8([]byte(text))), dialect: hclDialect}
		ends, exceeded := splitHCL(src, 1)
		if exceeded != nil && len(text) > maxDepth || checkText(src) != nil {
			return
		}
		statements := func(start, end int) int {
			c := hclConverter{treeBuilder{src: src}}
			if body := c.parse(start, end); body != nil {
				return len(body.Attributes) + len(body.Blocks)
			}
			return -len(text) - 1
		}
		sum, start := 0, 0
		for _, end := range ends {
			sum, start = sum+statements(start, end), end
		}
		whole := statements(0, len(src.text))
		wholeParses, partsParse := whole >= 0, sum >= 0
		if wholeParses && sum != whole {
			t.Fatalf("got %d statements in the parts that end at %v, want %d", sum, ends, whole)
		}
		if partsParse && start != len(src.text) {
			t.Fatalf("the parts have no syntax error and end at %v, want the last to end at %d", ends, len(src.text))
		}
	})
}
