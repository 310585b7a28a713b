package config

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// envFile reads an env_file. The path is relative to the configuration file or, as
// a fallback, to the working directory.
func (b *jobBuilder) envFile(n *tree.Node) envFile {
	path := n.Text
	if path == "" {
		b.Fail(n.Pos, "env_file", "env_file is blank", "remove the key")
		return envFile{}
	}
	if b.bundled() && !filepath.IsAbs(path) && path[0] != '/' {
		b.Fail(n.Pos, "env_file", "env_file "+diag.Quote(path)+" is not applied with the jobs: each node reads its own copy of the file", "write its absolute path on the nodes")
		return envFile{}
	}
	unused := b.job.Excluded && (b.bundled() || b.onlyJob != "")
	if b.disk.portable || unused {
		return envFile{}
	}
	if !filepath.IsAbs(path) && n.Src != nil {
		path = filepath.Join(filepath.Dir(n.Src.Path), path)
	}
	b.job.EnvFile = n.Text
	f, err := b.envFiles.get(path, func(path string) (envFile, error) { return b.loadEnvFile(n, path) })
	if err != nil {
		return b.unusableEnvFile(n, path, err)
	}
	if f.outside {
		b.Warn(n.Pos, "env_file", "env_file "+n.Text+" was found in the working directory of the agent, not next to this file",
			"move it next to this file, or write its absolute path")
	}
	b.cfg.envFiles.values[path] = f
	return f
}

// envFiles is what a configuration remembers of its env_files, by path.
type envFiles struct {
	values   map[string]envFile // as they were last read
	unusable map[string]bool
}

// unusableEnvFile reports an env_file that cannot be read, and returns its earlier values, if there are any. Such a file
// belongs to an application and changes without the jobs, so an agent still loads the rest of its configuration.
func (b *jobBuilder) unusableEnvFile(n *tree.Node, path string, err error) envFile {
	problem := fileProblem{at: n.Pos, key: "env_file", message: "env_file " + n.Text + ": " + reason(err)}
	needed := !b.job.Approval && !b.job.Excluded
	b.cfg.envFiles.unusable[path] = true
	earlier, wasRead := b.earlierEnvFiles[path]
	switch {
	case !b.inAgent:
		b.Fail(problem.at, problem.key, problem.message, "")
	case wasRead:
		b.cfg.envFiles.values[path] = earlier
		if needed && b.job.Enabled {
			b.outdatedEnvFiles[path] = problem
		}
	default:
		b.continueWithout(problem, needed)
	}
	return earlier
}

// reportOutdatedEnvFiles adds one problem for each file whose earlier values are in use, however many jobs have it.
func (jr *jobReader) reportOutdatedEnvFiles() {
	for _, path := range slices.Sorted(maps.Keys(jr.outdatedEnvFiles)) {
		problem := jr.outdatedEnvFiles[path]
		jr.Add(problem.at, Diagnostic{
			Severity: Warning, Key: problem.key, Ignored: true,
			Message: problem.message + ", so its jobs keep the values that were last read",
			Hint:    "correct the file before the agent restarts, which would disable these jobs",
		})
	}
}

// EnvFileRecovered reports whether an env_file that could not be used can be read now. The cause may have been outside
// the file, for example in the permissions of its directory.
func (c *Config) EnvFileRecovered() bool {
	for path := range c.envFiles.unusable {
		if _, err := readEnvFile(path); err == nil {
			return true
		}
	}
	return false
}

// loadEnvFile reads the file that n names, and adds the warnings that are given once per file.
func (b *jobBuilder) loadEnvFile(n *tree.Node, path string) (envFile, error) {
	b.disk.watch(path)
	f, err := readEnvFile(b.disk.locate(path))
	if errors.Is(err, os.ErrNotExist) && !filepath.IsAbs(n.Text) {
		path = n.Text
		b.disk.watch(path)
		f, err = readEnvFile(b.disk.locate(path))
		f.outside = true
	}
	if err != nil {
		return envFile{}, err
	}
	b.disk.warnIfWritable(path)
	if slices.ContainsFunc(f.vars, isClearSecret) {
		b.disk.warnIfPublic(n, "env_file", path, false)
	}
	if len(f.skipped) > 0 {
		b.Warn(n.Pos, "env_file", "env_file "+n.Text+": skipped "+linesText(f.skipped)+": not a valid shell variable name, or an export whose value is not literal",
			"write NAME=value without spaces in the name; after export, write one variable with a literal value")
	}
	if f.invisible != "" {
		b.Warn(n.Pos, "env_file", "env_file "+n.Text+": "+f.invisible, "remove the character: it would become part of the variable's name or value")
	}
	b.noteForeignSyntax(n, f)
	return f, nil
}

// warnOfSkippedVariables warns if the command needs a variable that only a skipped line of the env_file would set.
func (b *jobBuilder) warnOfSkippedVariables() {
	for _, name := range b.missingVariables(b.job.SkippedVariables) {
		if _, isInherited := os.LookupEnv(name); !isInherited {
			b.Warn(b.commandValue().Pos, "command", "the job cannot start: "+b.job.SkippedText(name), jobspec.SkippedHint(name))
		}
	}
}

// noteForeignSyntax notes the lines of an env_file that Compose, systemd or a shell would read differently.
func (b *jobBuilder) noteForeignSyntax(n *tree.Node, f envFile) {
	note := func(lines []string, message, hint string) {
		if len(lines) > 0 {
			b.Note(n.Pos, "env_file", "env_file "+n.Text+": "+linesText(lines)+": "+message, hint)
		}
	}
	note(f.quoted, "the quotes are part of the value", "enclose the whole value in one pair of quotes")
	note(f.escaped, "\\n, \\r, \\t and \\` are not replaced", "write the character itself: a value in quotes can span several lines")
	note(f.expanding, "${...} is not expanded", "write the value itself")
	note(f.pathRefs, unexpandedPath, "write the directories themselves")
	note(f.continued, "the backslash is part of the value, and does not continue the line", "write the value on one line")
}

// linesText lists the first few line numbers.
func linesText(lines []string) string { return plural(lines, "line ", "lines ") + diag.FirstFew(lines) }
