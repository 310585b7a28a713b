package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/cluster"
)

func TestSize(t *testing.T) {
	r := run(t, nil, "size", "-nodes=5", "-p", "0.99")
	r.expect(t, base.ExitOK, []string{"NODES  QUORUM", "SKIPPED OF 8760"}, nil)
	golden(t, "size/table.txt", r.out)

	r = run(t, nil, "size", "-nodes=3", "-p=0.9", "-firings=1000", "-format=json")
	golden(t, "size/list.json", r.out)
	var list []cluster.Size
	r.decode(t, &list)
	three := list[2]
	assert.Equal(t, 3, three.Nodes, "nodes")
	assert.Equal(t, 2, three.Quorum, "quorum")
	assert.Equal(t, 1, three.Tolerates, "tolerated failures")
	assert.InDelta(t, 0.972, three.Runs, 1e-12, "probability of a run")
	assert.InDelta(t, 28, three.Skipped, 1e-9, "skipped firings")
	if run(t, nil, "size").out != run(t, nil, "size", "-nodes=7", "-p=0.99", "-firings=8760").out {
		t.Error("the defaults are not 7, 0.99 and 8760")
	}
}

// A probability that is too small for a float64 is still a number in both formats.
func TestSizeUnderflow(t *testing.T) {
	r := run(t, nil, "size", "-nodes=99", "-p=0.99999999")
	r.expect(t, base.ExitOK, []string{"100.000000000000%"}, nil)
	if strings.Contains(r.out, "BADPREC") || strings.Contains(r.out, "Inf") {
		t.Errorf("got\n%s", r.out)
	}
	run(t, nil, "size", "-nodes=99", "-p=0.99999999", "-format=json").expect(t, base.ExitOK, []string{`"nodes": 99`}, nil)
}

func TestSizeMisuse(t *testing.T) {
	for args, want := range map[string]string{
		"-nodes=0": "-nodes=0: must be 1 to 99", "-nodes=100": "-nodes=100: must be 1 to 99",
		"-p=1": "-p=1: must be a number between 0 and 1", "-p=0": "-p=0: ", "-p=NaN": "-p=NaN: ", "-p=99": "-p=99: ",
		"-firings=0": "-firings=0: must be a number above 0", "-firings=+Inf": "-firings=+Inf: ",
	} {
		run(t, nil, "size", args).expect(t, base.ExitMisuse, nil, []string{want, "yacron2 size -help"})
	}
}

// The page about sizes shows what the command prints.
func TestSizePage(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "website", "cluster.md"))
	if err != nil {
		t.Fatal(err)
	}
	shown := 0
	lines := strings.Split(string(page), "\n")
	for i, line := range lines {
		words, isCommand := strings.CutPrefix(line, "$ yacron2 size ")
		if !isCommand {
			continue
		}
		shown++
		for j, want := range strings.Split(strings.TrimRight(run(t, nil, strings.Fields("size "+words)...).out, "\n"), "\n") {
			if got := lines[i+1+j]; strings.TrimRight(got, " ") != strings.TrimRight(want, " ") {
				t.Errorf("below %q the page has\n%s\nand the command prints\n%s", line, got, want)
			}
		}
	}
	if shown == 0 {
		t.Error("the page does not show the command")
	}
}
