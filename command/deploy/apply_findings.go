package deploy

import (
	"cmp"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// printFindings prints what the checks of the nodes have found. shown are the warnings that the command has already
// printed for the local files.
func printFindings(e base.Env, r api.ApplyResult, shown config.Diagnostics) {
	if !r.Applied {
		printRefusals(e, r.Nodes)
	}
	printNodeWarnings(e, r.Nodes, shown)
}

// printRefusals prints why nodes have refused a version. Many nodes with the same errors are listed together.
func printRefusals(e base.Env, nodes []api.ApplyNode) {
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n api.ApplyNode) bool { return n.Error == "" })
	write := func(e base.Env, label string, n api.ApplyNode) {
		e.Notef("%s: %s", label, n.Error)
		writeProblems(e, config.Error, n.Errors)
	}
	text := func(n api.ApplyNode) string {
		var text strings.Builder
		write(base.Env{Stderr: &text}, "", n)
		return withoutName(text.String(), n.Node)
	}
	for _, same := range lists.Group(nodes, text) {
		if len(same) > render.FewHosts {
			write(e, render.NodeList(applyNodeNames(same)), same[0])
			continue
		}
		for _, n := range same {
			write(e, "node "+n.Node, n)
		}
	}
}

// nodeWarning is a warning, with the nodes that have found it.
type nodeWarning struct {
	api.Problem
	nodes []string
}

// printNodeWarnings prints each warning once, below the names of the nodes that have found it.
func printNodeWarnings(e base.Env, nodes []api.ApplyNode, shown config.Diagnostics) {
	var warnings []*nodeWarning
	known := map[api.Problem]*nodeWarning{}
	for _, n := range nodes {
		for _, p := range n.Warnings {
			if len(n.Errors) > 0 || isAmong(p, shown) {
				continue
			}
			unnamed := p // Each node may put its own name into the same warning.
			unnamed.Message, unnamed.Hint = withoutName(p.Message, n.Node), withoutName(p.Hint, n.Node)
			w := cmp.Or(known[p], known[unnamed])
			if w == nil {
				w = &nodeWarning{Problem: p}
				warnings = append(warnings, w)
				known[p], known[unnamed] = w, w
			}
			w.nodes = append(w.nodes, n.Node)
		}
	}
	for _, same := range lists.Group(warnings, func(w *nodeWarning) string { return strings.Join(w.nodes, "\n") }) {
		label := "node " + same[0].nodes[0]
		if len(same[0].nodes) > 1 {
			label = render.NodeList(same[0].nodes)
		}
		e.Notef("%s: %s", label, render.Count(len(same), "warning"))
		writeProblems(e, config.Warning, lists.Map(same, func(w *nodeWarning) api.Problem { return w.Problem }))
	}
}

// isAmong reports whether a node's warning is one of the local files. Nodes use a different name for the directory.
func isAmong(p api.Problem, local config.Diagnostics) bool {
	return slices.ContainsFunc(local, func(d config.Diagnostic) bool {
		samePlace := d.Line == p.Line && d.Column == p.Column && filepath.Base(d.File) == path.Base(filepath.ToSlash(p.File))
		return samePlace && d.Message == p.Message
	})
}

// withoutName removes the name of a host from a text, so that the texts of different hosts can be compared. It leaves
// longer words that contain the name.
func withoutName(text, host string) string {
	return regexp.MustCompile(`\b`+regexp.QuoteMeta(strings.ToValidUTF8(host, ""))+`\b`).ReplaceAllString(text, "")
}
