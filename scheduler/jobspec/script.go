package jobspec

import (
	"os"
	"path"
	"slices"
	"strings"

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

// rewrittenName is the name of Script.Rewritten, which lies beside the script.
const rewrittenName = ".yacron2-script"

// RewrittenScript returns a file with the text of a script whose pipelines have been rewritten; see ShellOptions.Line. The
// shell gets that text as a file, because every account can see the arguments of a process.
func RewrittenScript(name, line string) *jobfiles.File {
	return jobfiles.NewFile(path.Join(path.Dir(name), rewrittenName), []byte(line))
}

// ScriptArgv is Argv for a job whose Script has been copied to file. It starts the interpreter and not the script itself,
// because the copy may be on a noexec mount.
func (j *Job) ScriptArgv(file string, env []string) (argv, fullEnv []string) {
	arguments := append([]string{file}, j.Command.Argv[1:]...)
	switch {
	case j.Script.Interpreter != nil:
		return slices.Concat(j.Script.Interpreter, arguments), env
	case run.UsesCmd(j.Shell):
		return slices.Concat(run.ShellArgv(j.Shell, file), arguments[1:]), env
	case !j.Command.Options.NeedsPipefail && j.Script.Rewritten == nil:
		return slices.Concat(j.shell().Words(), arguments), env
	}
	// Shell.Command may put commands that set options before the line, so the script is read with the dot command. $0 is
	// the original script, even if the shell reads the rewritten one.
	line := `. "$0"`
	if j.Script.Rewritten != nil {
		line = `. "${0%/*}/` + rewrittenName + `"`
	}
	argv, fullEnv = j.shell().Command(line, env)
	return slices.Concat(argv[:slices.Index(argv, "-c")+2], arguments), fullEnv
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
