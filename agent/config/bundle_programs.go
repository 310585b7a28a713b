package config

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/internal/shelltext"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file finds the jobs of a new version whose programs would be missing on the nodes.

// refuseUnshippedProgram refuses a command that starts a file of the directory that is being packed. The nodes would look
// for that file in the agent's working directory.
func (b *jobBuilder) refuseUnshippedProgram() {
	command := b.own.Get("command")
	if !b.bundled() || bundleOf(b.own.Src).dirs == nil || command == nil || b.job.WorkingDirectory != "" || b.job.InContainer() {
		return
	}
	for _, program := range startedPrograms(b.job.Command) {
		if !strings.Contains(program, "/") || path.IsAbs(program) {
			continue
		}
		besideJob, _ := nameOf(b.own.Src, withText(command, program))
		if bundleOf(b.own.Src).hasOnDisk(besideJob) || bundleOf(b.own.Src).hasOnDisk(path.Clean(program)) {
			name := path.Clean(program)
			b.Fail(command.Pos, "command", diag.Quote(program)+" is in the applied directory, but the nodes would look for it in the agent's working directory",
				"to deploy it with the job, write script: "+name+", or list it in files and start $"+jobfiles.Variable+"/"+name)
		}
	}
}

// startedPrograms returns the programs that a command names, up to its first change of the directory.
func startedPrograms(c jobspec.Command) (programs []string) {
	if len(c.Argv) > 0 {
		return []string{filepath.ToSlash(c.Argv[0])}
	}
	programs = shelltext.Programs(c.Line)
	if i := slices.IndexFunc(programs, func(p string) bool { return p == "cd" || p == "pushd" }); i >= 0 {
		return programs[:i]
	}
	return programs
}

// warnOfLacks warns of the applied jobs that this node may have to run, and could not start now. This is not an error, because
// an earlier step or the next provisioning run may install what is missing.
func (l *loader) warnOfLacks(jobs []rawJob) {
	var own []*jobspec.Job
	for _, r := range jobs {
		if r.job.Version != 0 && r.job.Enabled && !r.job.Excluded {
			own = append(own, r.job)
		}
	}
	lacks := l.sources.Lacks(own)
	for _, r := range jobs {
		if reason := lacks[r.job.Name]; reason != "" {
			at := cmp.Or(r.commandValue(), r.own)
			l.Add(at.Pos, Diagnostic{Severity: Warning, Job: r.job.Name, Key: "command", Message: "the job cannot start: " + reason,
				Hint: "correct the job, provide what is missing before the job is due, or restrict the job with nodes"})
		}
	}
}
