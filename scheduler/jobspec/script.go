package jobspec

import (
	"cmp"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/internal/shelltext"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Script is the file that a job runs instead of a command. Command.Argv then holds the path as it is written in the
// configuration, followed by the arguments.
type Script struct {
	Name string // the name of the script in Job.Files
	// Interpreter comes from the #! line. If it is nil, the job's shell runs the script with Command.Options.
	Interpreter []string
	// Rewritten is the result of RewrittenScript, or nil if the shell runs the script as it is.
	Rewritten *jobfiles.File `json:"-"`
}

// ScriptText holds the results of searching the text of a script, which is too slow to repeat for each run.
type ScriptText struct{ passwords, variables []string }

// NewScriptText searches a text for the passwords of URLs, and a shell script also for the variables that it requires.
func NewScriptText(text string, isForShell bool) *ScriptText {
	s := &ScriptText{passwords: sensitive.URLPasswords(text)}
	if isForShell {
		s.variables = shelltext.RequiredVariables(text)
	}
	return s
}

// RewrittenScript returns the file that replaces a script in the copy, or nil if the options need no change of its text. The
// file has the script's own name, and is never sourced, so that the script sees itself as the main program.
func RewrittenScript(script *jobfiles.File, o shelltext.Options) *jobfiles.File {
	if !needsSetup(o) && o.Rewritten == "" {
		return nil
	}
	text := cmp.Or(o.Rewritten, string(script.Content))
	if needsSetup(o) {
		text = run.SetupCall + text
	}
	return jobfiles.NewFile(script.Name, []byte(text))
}

// needsSetup reports whether a shell with these options may have to run commands of its own first, on any machine.
func needsSetup(o shelltext.Options) bool { return o.NeedsPipefail || o.CanStop }

// ScriptArgv is Argv for a job whose Script has been copied to file. It starts the interpreter and not the script itself,
// because the copy may be on a noexec mount.
func (j *Job) ScriptArgv(file string, env []string) (argv, fullEnv []string) {
	arguments := append([]string{file}, j.Command.Argv[1:]...)
	switch {
	case j.Script.Interpreter != nil:
		return slices.Concat(j.Script.Interpreter, arguments), env
	case run.UsesCmd(j.Shell):
		return slices.Concat(run.ShellArgv(j.Shell, file), arguments[1:]), env
	}
	return j.shell().Script(arguments, env)
}

// ScriptPrograms returns the programs that the Script certainly needs: its interpreter, and the program that env looks for.
func (j *Job) ScriptPrograms() []string {
	line := j.Script.Interpreter
	switch {
	case line == nil:
		return j.shell().Words()[:1]
	case len(line) == 2 && path.Base(line[0]) == "env" && !strings.ContainsAny(line[1], " \t=") && line[1][0] != '-':
		return line
	}
	return line[:1]
}

// FilesNeeded names the copy of the files that a run gets on this machine. Files must not be nil.
func (j *Job) FilesNeeded() jobfiles.Need {
	need := jobfiles.Need{Set: j.Files, UID: os.Geteuid(), Jobs: []string{j.Name}}
	if j.Script != nil {
		need.Generated = j.Script.Rewritten
	}
	if j.RunAs != nil && j.RunAs.UID != nil {
		need.UID = int(*j.RunAs.UID)
	}
	return need
}

// CopyFailure returns why the job's files could not be copied, or "". It does not wait for the disk. copies may be nil.
func (j *Job) CopyFailure(copies *jobfiles.Copies) string {
	if j.Files == nil || copies == nil {
		return ""
	}
	if err := copies.Failure(j.FilesNeeded()); err != nil {
		return err.Error()
	}
	return ""
}
