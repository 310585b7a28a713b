package config

import (
	"bytes"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/shelltext"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// shellOptions applies the rules of package shelltext to a command line, or a script without a #! line, for the default
// shell or bash. Other commands run as written.
func (b *jobBuilder) shellOptions() {
	c, fails := &b.job.Command, b.job.FailsWhen
	if !b.usesShellRules() {
		return
	}
	allowErrExit := fails.NonzeroReturn && len(fails.ExceptCodes) == 0 // Otherwise, stopping early could count as a success.
	switch script := b.job.Script; {
	case script != nil && script.Interpreter == nil:
		a, _ := b.analyzedScripts.get(scriptUse{b.job.Files.File(script.Name), allowErrExit}, analyzeScript)
		c.Options, script.Rewritten = a.Options, a.rewritten
		b.reportAnalysis(a.Analysis, "script", "correct the script, or name its interpreter in a #! line")
	case c.Line != "":
		a := shelltext.Analyze(c.Line, allowErrExit)
		c.Options = a.Options
		b.reportAnalysis(a, "command", "correct the command, or move it to a script file")
	}
}

// usesShellRules reports whether the job has the default shell or bash, and is not the entry of a crontab.
func (b *jobBuilder) usesShellRules() bool {
	shell := b.all.Str("shell")
	isCrontab := b.own.Src != nil && b.own.Src.Dialect == tree.Crontab
	hasOtherShell := runtime.GOOS == "windows" || shell != "" && !run.IsBash(shell)
	return !isCrontab && !hasOtherShell
}

// scriptUse holds the inputs of analyzeScript. Many jobs can run the same large script.
type scriptUse struct {
	file         *jobfiles.File
	allowErrExit bool
}

type analyzedScript struct {
	shelltext.Analysis
	rewritten *jobfiles.File
}

func analyzeScript(use scriptUse) (analyzedScript, error) {
	a := shelltext.Analyze(string(use.file.Content), use.allowErrExit)
	return analyzedScript{a, jobspec.RewrittenScript(use.file, a.Options)}, nil
}

// reportAnalysis reports the findings about the shell text that a key holds or names.
func (b *jobBuilder) reportAnalysis(a shelltext.Analysis, key, syntaxHint string) {
	at := b.all.Get(key).Pos
	if a.LosesPipefail {
		b.Warn(at, key, "the "+key+" runs without pipefail, because it cannot be parsed: "+a.Err.Error(), syntaxHint)
	}
	for _, f := range a.Findings {
		line := fmt.Sprintf("line %d of the %s", f.Line, key)
		switch f.Kind {
		case shelltext.UncheckedFilter:
			b.Note(at, key, "the grep -v in "+line+" fails the run if it leaves no line", "to allow that, write { grep -v PATTERN || [ $? = 1 ]; }")
		case shelltext.UnseenCode:
			b.Warn(at, key, "$? is always 0 in "+line+", because the shell has the option -e and stops at a failure before that line",
				"write if ! COMMAND; then …, or begin with set +e")
		}
	}
}

// scriptText finds the passwords in the job's script, and the variables that it requires if a shell runs it.
func (b *jobBuilder) scriptText() {
	script := b.job.Script
	if script == nil {
		return
	}
	isForShell := isUnixShell(b.all.Str("shell"))
	if script.Interpreter != nil { // The shell may be an argument, as in "/usr/bin/env bash".
		isForShell = slices.ContainsFunc(strings.Fields(strings.Join(script.Interpreter, " ")), shelltext.IsShell)
	}
	b.job.Command.Script, _ = b.scriptTexts.get(scriptLanguage{b.job.Files.File(script.Name), isForShell}, readScriptText)
}

// scriptLanguage holds the inputs of readScriptText.
type scriptLanguage struct {
	file       *jobfiles.File
	isForShell bool
}

func readScriptText(s scriptLanguage) (*jobspec.ScriptText, error) {
	lines, _, _ := bytes.Cut(s.file.Content, []byte{0}) // A self-extracting script ends in binary data.
	return jobspec.NewScriptText(string(lines), s.isForShell), nil
}
