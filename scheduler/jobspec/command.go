package jobspec

import (
	"cmp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/internal/shelltext"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Command is what a job executes: either a line for the job's shell or an argument
// vector that is executed as it is. Exactly one of the two is set.
type Command struct {
	Line string   // Line is passed to the shell with -c.
	Argv []string // Argv is nil unless the command was given as a list.

	Options shelltext.Options `json:"-"` // how the shell runs Line, or a script without a #! line
	Script  *ScriptText       `json:"-"` // nil unless Argv names a Script
}

// Argv returns the arguments and the environment that run the job on this machine, with the variables in env.
func (j *Job) Argv(env []string) (argv, fullEnv []string) {
	c := &j.Command
	if c.Argv != nil {
		return c.Argv, env
	}
	return j.shell().Command(cmp.Or(c.Options.Rewritten, c.Line), env)
}

// ShellText returns the shell and the options that the job gets on this machine, or "" if the job does not use a shell.
func (j *Job) ShellText() string {
	scriptUsesShell := j.Script != nil && j.Script.Interpreter == nil
	if j.Command.Line == "" && !scriptUsesShell {
		return ""
	}
	return strings.Join(j.shell().Words(), " ")
}

func (j *Job) shell() run.Shell {
	o := j.Command.Options
	shell := run.Shell{Program: j.Shell, ErrExit: o.ErrExit, Pipefail: o.Pipefail, TellsLine: o.CanStop, ErrTrace: o.CanInheritTrap}
	if o.NeedsPipefail && !j.InContainer() {
		return shell.SupportingPipefail()
	}
	return shell
}

// FailureRules returns the rules that judge a run. ProducesStderr is on by default for a job that ignores its exit code.
func (j *Job) FailureRules() FailsWhen {
	rules := j.FailsWhen
	if !rules.NonzeroReturn && !j.StatesStderrRule {
		rules.ProducesStderr = true
	}
	return rules
}

// Masked returns the command as users and receivers see it, without the logins in its URLs.
func (c Command) Masked() Command {
	c = Command{Line: sensitive.WithoutLogin(c.Line), Argv: slices.Clone(c.Argv)}
	for i, argument := range c.Argv {
		c.Argv[i] = sensitive.WithoutLogin(argument)
	}
	return c
}

// Secrets returns the texts to mask in output because they are the passwords of URLs in the command or its script.
func (c Command) Secrets() []string {
	passwords := sensitive.URLPasswords(c.Line + strings.Join(c.Argv, " "))
	if c.Script != nil {
		passwords = append(passwords, c.Script.passwords...)
	}
	for i, password := range passwords {
		passwords[i] = run.WithinURL(password)
	}
	return passwords
}

// RequiredVariables returns the sorted names of the variables that the command or its script reads, but neither assigns nor
// gives a default. Arguments count too, because they may contain a line for a shell.
func (c Command) RequiredVariables() []string {
	if c.Argv == nil {
		return shelltext.RequiredVariables(c.Line)
	}
	names := shelltext.MentionedVariables(strings.Join(c.Argv, " "))
	if c.Script != nil {
		names = append(names, c.Script.variables...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
