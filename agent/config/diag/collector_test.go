package diag

import (
	"fmt"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// validate -strict fails on warnings, so notes must neither cause nor displace one.
func TestManyNotesLeaveTheWarningsAlone(t *testing.T) {
	for warnings := range 2 {
		out := NewCollector()
		for i := range MaxDiagnostics + 5 {
			out.Note(tree.Pos{}, "", fmt.Sprint("note ", i), "")
		}
		for range warnings {
			out.Warn(tree.Pos{}, "", "real", "")
		}
		ds := out.Result(nil, Section{})
		if got := ds.Warnings().Reasons(); got != strings.Repeat("real", warnings) || ds[len(ds)-1].Error() != "note: 5 more problems are not shown" {
			t.Errorf("the warnings are %q, and the last line is %v", got, ds[len(ds)-1])
		}
	}
}
