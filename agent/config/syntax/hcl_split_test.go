package syntax

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/test/lib/configseeds"
)

var withLongList = &HCLKey{Keys: []*HCLKey{{Name: "jobs", HCLName: "jobs", Form: ListForm, Long: true}}}

func TestHCLTokenLimitAppliesPerElement(t *testing.T) {
	text := "\ufeffjobs = [" + strings.Repeat(`{name = "a", command = "b"},`, maxHCLTokens/5) + "]"
	if _, ds := splitHCL(&tree.Source{Text: readfile.UTF8([]byte(text))}, withLongList, HCLPartSize); ds != nil {
		t.Error(ds)
	}
}

// The splitter agrees with the library: the parts of a valid file are valid, and have all its statements.
func FuzzSplitHCL(f *testing.F) {
	configseeds.Add(f, "../testdata", ".hcl")
	for _, seed := range []string{
		"a = \"\\\"$${ %%{ $$${ \\\\\"\nb = 1 # \"\n/* [\n */ c = [ // ]\n1]\n",
		"a = <<A\r\n\"$\r\nA b\r\n\\\r\n  A \r\nb = <<-é\n$${\né\nc = 1\n",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		src := &tree.Source{Text: tree.UnixLines(readfile.UTF8([]byte(text))), Dialect: tree.HCL}
		ends, exceeded := splitHCL(src, withLongList, 1)
		if exceeded != nil && len(text) > MaxDepth || CheckText(src) != nil {
			return
		}
		statements := func(start, end int) int {
			c := hclConverter{src: src, hides: hidesNothing}
			if body := c.parse(start, end); body != nil {
				return len(body.Attributes) + len(body.Blocks)
			}
			return -len(text) - 1
		}
		sum, start := 0, 0
		for _, end := range ends {
			sum, start = sum+statements(start, end), end
		}
		whole := statements(0, len(src.Text))
		wholeParses, partsParse := whole >= 0, sum >= 0
		if wholeParses && sum != whole {
			t.Fatalf("got %d statements in the parts that end at %v, want %d", sum, ends, whole)
		}
		if partsParse && start != len(src.Text) {
			t.Fatalf("the parts have no syntax error and end at %v, want the last to end at %d", ends, len(src.Text))
		}
	})
}
