package deploy

import (
	"cmp"
	"context"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
)

// sendDryRun has the nodes check what was signed for a dry run.
func (a *applying) sendDryRun(ctx context.Context, signed api.Bundle, p proposal) error {
	result, err := a.Client.Apply(ctx, signed)
	err = a.Show(applied{result, p.plan}, err, func() { printDryRun(a.Env, result, p.warnings) })
	return cmp.Or(err, base.FailedIf(!result.Passed))
}

func printDryRun(e base.Env, r api.ApplyResult, shown config.Diagnostics) {
	printFindings(e, r, shown)
	var loaded, unchecked []string
	for _, n := range r.Nodes {
		if n.Unreachable {
			unchecked = append(unchecked, n.Node)
		}
		if n.JobSetID != "" {
			loaded = append(loaded, n.Node)
		}
	}
	if len(unchecked) > render.FewHosts {
		e.Warnf("%s have not checked the jobs: they have not answered in time, or are not configured for apply", render.NodeList(unchecked))
	} else {
		for _, node := range unchecked {
			e.Warnf("%s has not checked the jobs: it is unreachable, or is not configured for apply", node)
		}
	}
	if !r.Passed {
		e.Errorf("version %d would be rejected", r.Version)
		return
	}
	e.Printf("Dry run: the jobs load on %s. Nothing has changed.\n", render.Plain(render.Names(loaded, render.ManyMembers)))
}
