package container

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

const (
	systemShell = "/bin/sh"
	scriptName  = "yacron2" // $0 of the scripts of this package
)

// pipefailScript passes its arguments to a shell that has the option pipefail.
const pipefailScript = `if (set -o pipefail) 2>/dev/null; then exec /bin/sh "$@"; fi
if command -v bash >/dev/null; then exec bash --posix --norc +B "$@"; fi
echo 'yacron2: not started: the command needs pipefail, but the container has neither bash nor a /bin/sh with that option;' \
	'to run without the option, set shell: /bin/sh' >&2
exit 126`

// superviseScript runs its arguments as the first process of a new container. The engine kills all processes when the first one
// exits, so after SIGTERM the script waits for the others.
const superviseScript = `yacron2_stopping=
trap yacron2_stopping=yes TERM
"$@"
yacron2_code=$?
while [ -n "$yacron2_stopping" ] && kill -0 -1 2>/dev/null; do sleep 0.1 2>/dev/null; done
exit $yacron2_code`

// commandOf returns the arguments that run a job in its container, and the shell for superviseScript, which is "" unless the
// job needs sh or bash anyway. argv is empty if the image's own command runs.
func commandOf(job *jobspec.Job) (argv []string, supervisor string) {
	c := &job.Command
	var arguments []string
	switch {
	case job.Script != nil:
		arguments = append([]string{path.Join(filesDir, job.Script.Name)}, c.Argv[1:]...)
		if job.Script.Interpreter != nil {
			argv = slices.Concat(job.Script.Interpreter, arguments)
			return argv, supervisorFor(argv[0])
		}
	case c.Line != "":
		arguments = []string{"-c", cmp.Or(c.Options.Rewritten, c.Line)}
	default:
		return c.Argv, ""
	}
	words := run.Shell{Program: job.Shell, ErrExit: c.Options.ErrExit, Pipefail: c.Options.Pipefail}.Words()
	shell := words[0]
	if c.Options.NeedsPipefail && !run.IsBash(shell) {
		words = append([]string{shell, "-c", pipefailScript, scriptName}, words[1:]...)
	}
	return append(words, arguments...), supervisorFor(shell)
}

func supervisorFor(program string) string {
	if path.Base(program) == "sh" || run.IsBash(program) {
		return program
	}
	return ""
}

// withPathOf returns the job's variables, with $PATH in PATH replaced by the value among the container's own variables.
func withPathOf(own, variables []string) []string {
	inherited := run.DefaultPath
	for _, pair := range own {
		if value, ok := strings.CutPrefix(pair, "PATH="); ok {
			inherited = value
		}
	}
	variables = slices.Clone(variables)
	for i, pair := range variables {
		if strings.HasPrefix(pair, "PATH=") {
			variables[i] = jobspec.ExpandPath(pair, inherited)
		}
	}
	return variables
}
