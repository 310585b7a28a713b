package config

import (
	"github.com/stretchr/testify/assert"

	"fmt"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/agent/config/syntax"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A file of several parts gives the same jobs and the same positions as a short one.
func TestHCLInParts(t *testing.T) {
	testutil.Costly(t)
	const n = 2000
	jobs := numbered(n, "job \"j#\" {\n  schedule = \"@daily\"\n  command = <<-EOT\n  echo \"{ $${A} #\n  EOT\n}\n")
	if len(jobs) < 2*syntax.HCLPartSize {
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
	var long []string
	for _, k := range hclSchema().Keys {
		if k.Long {
			long = append(long, k.HCLName)
		}
	}
	assert.Equal(t, []string{"jobs"}, long, "lists whose elements each have their own limit")
}
