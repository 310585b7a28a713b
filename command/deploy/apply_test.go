package deploy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestNodesWithTheSameWarningShareALine(t *testing.T) {
	common, own := api.Problem{Message: "not a known account"}, api.Problem{Message: "no such zone"}
	var out strings.Builder
	printFindings(base.Env{Stderr: &out}, api.ApplyResult{Applied: true, Nodes: []api.ApplyNode{
		{Node: "a", Warnings: []api.Problem{common}}, {Node: "b", Warnings: []api.Problem{own, common}},
	}}, nil)
	assert.Equal(t, "2 nodes (a, b): 1 warning\nwarning: not a known account\nnode b: 1 warning\nwarning: no such zone\n", out.String(), "warnings of two nodes")
}

func TestApplySumsUpTheWorkers(t *testing.T) {
	result := api.ApplyResult{Applied: true, Version: 2, Nodes: []api.ApplyNode{{Node: "a", Version: 2}}}
	for n := 10; n < 40; n++ {
		node := api.ApplyNode{Node: fmt.Sprint("web", n), Behind: true, Unreachable: n < 35, Version: 1}
		if !node.Unreachable {
			node.Warnings = []api.Problem{{Job: "backup", Message: "the account is missing on " + node.Node}}
		}
		result.Nodes = append(result.Nodes, node)
	}
	result.Nodes[len(result.Nodes)-1].Error = "the disk is full"
	var out strings.Builder
	printApplied(base.Env{Stdout: &out, Stderr: &out}, result, nil)
	golden(t, "apply-large.txt", out.String())
}
