package config

import (
	"fmt"
	"maps"
	"path"
	"runtime"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// maxParsedCommand is the size in bytes up to which a command is parsed. It limits the recursion of the parser.
const maxParsedCommand = 32 << 10

var (
	// mayNeedPipefail matches a | that is not part of ||, or the name of the option. Either may be quoted, or in a comment.
	mayNeedPipefail = lazyregexp.New(`[^|]\|[^|]|pipefail`)
	// setsPipefail and setsErrExit match a simple command such as "set -euo pipefail".
	setsPipefail = lazyregexp.New(`^(?:command )?set .*-[a-zA-Z]*o pipefail\b`)
	setsErrExit  = lazyregexp.New(`^(?:command )?set (?:.* )?-[a-zA-Z]*(?:e|o errexit)`)
	// stopsAtAMatch matches the options -q and -m of grep, and their long forms.
	stopsAtAMatch = lazyregexp.New(`^-(?:[a-zA-Z]*[qm]|-quiet|-silent|-max-count)`)
)

// shellOptions gives -e and pipefail to a command line, or a script without a #! line, for the default shell or bash.
// Other commands run as written.
func (b *jobBuilder) shellOptions() {
	c, fails, shell := &b.job.Command, b.job.FailsWhen, b.all.str("shell")
	isCrontab := b.own.src != nil && b.own.src.dialect == crontabDialect
	line, key, hint := c.Line, "command", "correct the command, or move it to a script file"
	script := b.job.Script
	if script != nil && script.Interpreter == nil {
		line, key, hint = string(b.job.Files.File(script.Name).Content), "script", "correct the script, or name its interpreter in a #! line"
	}
	hasOtherShell := runtime.GOOS == "windows" || shell != "" && !run.IsBash(shell)
	if line == "" || isCrontab || hasOtherShell {
		return
	}
	var err error
	if c.Options, err = pipeOptions(line); err != nil {
		b.warn(b.all.get(key).pos, key, "the "+key+" runs without pipefail, because it cannot be parsed: "+err.Error(), hint)
	}
	if script != nil && c.Options.Line != "" {
		script.Rewritten = jobspec.RewrittenScript(script.Name, c.Options.Line)
	}
	c.Options.ErrExit = fails.NonzeroReturn && len(fails.ExceptCodes) == 0 // Otherwise, stopping early could count as a success.
}

// pipeOptions returns the options that the pipelines of a command line need.
func pipeOptions(line string) (o jobspec.ShellOptions, err error) {
	if !mayNeedPipefail().MatchString(line) {
		return o, nil
	}
	if len(line) > maxParsedCommand {
		return o, fmt.Errorf("it is longer than %d KiB", maxParsedCommand>>10)
	}
	script, err := syntax.NewParser().Parse(strings.NewReader(line), "")
	if err != nil {
		return o, err
	}
	// The writers before an early reader run in a subshell whose exit code is ignored. The || also turns off -e there, which
	// would otherwise end a loop of writers without anybody noticing. If the script asks for -e, a trap ignores the code instead.
	before, after := " { ( ", " ) || :; } "
	for n := range syntax.Preorder(script) {
		switch n := n.(type) {
		case *syntax.CallExpr:
			words := strings.Join(wordsOf(line, n), " ")
			if setsPipefail().MatchString(words) {
				return jobspec.ShellOptions{NeedsPipefail: true}, nil
			}
			if setsErrExit().MatchString(words) {
				before, after = " (trap 'exit 0' EXIT; ( ", " ) ) "
			}
			o.NeedsPipefail = o.NeedsPipefail || slices.Contains(wordsOf(line, n), "pipefail")
		case *syntax.ParamExp:
			if n.Param != nil && n.Param.Value == "PIPESTATUS" { // The script checks the parts itself, and needs their real codes.
				return jobspec.ShellOptions{NeedsPipefail: true}, nil
			}
		}
	}
	insertions := make(map[uint]string) // by offset
	for lastPipe, start := range pipelinesOf(script) {
		if isEarlyReader(line, lastPipe.Y) {
			insertions[start], insertions[lastPipe.OpPos.Offset()] = before, after
		} else {
			o.Pipefail, o.NeedsPipefail = true, true
		}
	}
	for _, offset := range slices.Backward(slices.Sorted(maps.Keys(insertions))) {
		line = line[:offset] + insertions[offset] + line[offset:]
		o.Line = line
	}
	return o, nil
}

// isEarlyReader reports whether the last part of a pipeline is head or grep, which may exit before it has read all its input.
// A grep that filters its whole input into a file does not count, because a failed writer leaves that file incomplete.
func isEarlyReader(line string, last *syntax.Stmt) bool {
	call, ok := last.Cmd.(*syntax.CallExpr)
	if !ok || len(call.Args) == 0 {
		return false
	}
	words := wordsOf(line, call)
	switch path.Base(words[0]) {
	case "head":
		return true
	case "grep", "egrep", "fgrep":
		return !writesToFile(line, last) || slices.ContainsFunc(words, stopsAtAMatch().MatchString)
	}
	return false
}

// writesToFile reports whether a command redirects its standard output to a file, as opposed to a device such as /dev/null.
func writesToFile(line string, command *syntax.Stmt) bool {
	return slices.ContainsFunc(command.Redirs, func(r *syntax.Redirect) bool {
		isStdout := (r.Op == syntax.RdrOut || r.Op == syntax.AppOut) && (r.N == nil || r.N.Value == "1")
		return isStdout && !strings.HasPrefix(textOf(line, r.Word), "/dev/")
	})
}

// pipelinesOf maps the last | of each pipeline to the offset at which its first part begins.
func pipelinesOf(script *syntax.File) map[*syntax.BinaryCmd]uint {
	starts := make(map[*syntax.BinaryCmd]uint)
	seen := make(map[*syntax.Stmt]bool)
	for n := range syntax.Preorder(script) {
		s, ok := n.(*syntax.Stmt)
		if !ok {
			continue
		}
		start := s.Pos().Offset()
		if s.Negated {
			start += uint(len("!"))
		}
		if timed, ok := s.Cmd.(*syntax.TimeClause); ok && timed.Stmt != nil { // For dash, time is a word of the first part.
			s = timed.Stmt
		}
		if pipe, ok := s.Cmd.(*syntax.BinaryCmd); ok && (pipe.Op == syntax.Pipe || pipe.Op == syntax.PipeAll) {
			if !seen[s] {
				starts[pipe] = start
			}
			seen[s], seen[pipe.X] = true, true // The parser nests a | b | c as (a | b) | c.
		}
	}
	return starts
}

// wordsOf returns the program and the arguments of a simple command, without the quotes around them.
func wordsOf(line string, call *syntax.CallExpr) (words []string) {
	for _, w := range call.Args {
		words = append(words, textOf(line, w))
	}
	return words
}

func textOf(line string, w *syntax.Word) string {
	return strings.Trim(line[w.Pos().Offset():w.End().Offset()], `"'\`)
}
