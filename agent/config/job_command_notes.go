package config

import (
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// endsInBackground matches a command line whose last word is a single &, which a comment may follow.
var endsInBackground = lazyregexp.New(`[^&\\]&(?:[ \t]+#[^\n'"]*)?\s*$`)

// noteBackground notes a command that ends in &, if the job has a setting that relies on the length of the run.
func (b *jobBuilder) noteBackground() {
	var settings []string
	if b.job.ConcurrencyPolicy == jobspec.Forbid {
		settings = append(settings, forbidText(b.all.Get("concurrencyPolicy")))
	}
	if b.job.ExecutionTimeout > 0 {
		settings = append(settings, "the time limit")
	}
	if len(settings) == 0 || run.UsesCmd(b.job.Shell) || !endsInBackground().MatchString(b.job.Command.Line) {
		return
	}
	b.Note(b.own.Get("command").Pos, "command", "the command ends in &, so the run does not wait for it: "+diag.AndList(settings)+plural(settings, " does", " do")+" not apply to the background process",
		"remove the &")
}

// forbidText returns the word by which a message refers to the policy Forbid. n is the value of overlap or concurrencyPolicy,
// and the word matches the key that the file uses.
func forbidText(n *tree.Node) string {
	if n.IsShort() {
		return "overlap"
	}
	return "Forbid"
}

// shellArguments matches an option or a plain word after a space. Other spaces are probably part of a directory's name.
var shellArguments = lazyregexp.New(`\S\s+(?:[-+/]|[^\s/\\]+(?:\s+-|$))`)

// noteShellArguments notes a shell such as "/bin/bash -e", which is taken as the name of one file. n may be nil.
func (d *decoder) noteShellArguments(n *tree.Node, key string) {
	if n.Is(tree.Scalar) && shellArguments().MatchString(n.Text) && !d.host.Executable(n.Text) {
		d.Note(n.Pos, key, "the shell cannot have arguments: the whole value is taken as the name of a program",
			"write only the path of the shell, and set its options in the command, as in: set -e; ...")
	}
}
