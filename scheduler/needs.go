package scheduler

import (
	"os"
	"strings"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/container"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// FindLacks returns, for each job that cannot start on this machine, what is missing. It accesses the file
// system. The obstacle argument is run.Obstacle, except in simulations.
func FindLacks(jobs []*jobspec.Job, obstacle func(run.Spec) string) election.Lacks {
	f := lackFinder{obstacle: obstacle, files: make(map[neededFile]error), programs: make(map[neededProgram]string)}
	lacks := make(election.Lacks)
	for _, j := range jobs {
		if reason := f.lackOf(j); reason != "" {
			lacks[j.Name] = reason
		}
	}
	return lacks
}

// lackFinder caches its results, because thousands of jobs can need the same few files.
type lackFinder struct {
	obstacle func(run.Spec) string
	files    map[neededFile]error
	programs map[neededProgram]string
	engine   container.Survey
}

// neededFile is a file that supplies the value of an environment variable. The account of the job decides
// which links are followed.
type neededFile struct {
	path string
	as   *jobspec.RunAs
}

// neededProgram holds the inputs of a search for a program, and is used as a cache key.
type neededProgram struct {
	name, dir, searchPath string
}

func (f *lackFinder) lackOf(j *jobspec.Job) string {
	if j.DisabledReason != "" || j.Approval {
		return j.DisabledReason
	}
	searchPath := os.Getenv("PATH")
	for _, v := range j.Variables([]string{"PATH=" + searchPath}) {
		if reason := v.MissingValue(); reason != "" {
			return reason
		}
		if err := f.checkFile(j, v.FromFile); err != nil {
			return "variable " + v.Key + ": " + err.Error()
		}
		if v.Key == "PATH" {
			searchPath = v.Value
		}
	}
	if j.InContainer() {
		return f.engine.Obstacle(j.Container)
	}
	dir := j.WorkingDirectory
	if j.Crontab != nil { // A crontab job starts even if its home directory is missing.
		dir = ""
	}
	for _, name := range programsOf(j) {
		if reason := f.checkProgram(neededProgram{name, dir, searchPath}); reason != "" {
			return reason
		}
	}
	return ""
}

// checkFile returns why a job cannot get a variable from a file. path may be "".
func (f *lackFinder) checkFile(j *jobspec.Job, path string) error {
	file := neededFile{path, j.RunAs}
	if _, checked := f.files[file]; !checked && path != "" {
		_, f.files[file] = j.ReadVariable(path)
	}
	return f.files[file]
}

func (f *lackFinder) checkProgram(p neededProgram) string {
	if _, checked := f.programs[p]; !checked {
		spec := run.Spec{Argv: []string{p.name}, Dir: p.dir}
		if p.searchPath != "" {
			spec.Env = []string{"PATH=" + p.searchPath}
		}
		f.programs[p] = f.obstacle(spec)
	}
	return f.programs[p]
}

// shellSyntax lists the characters that have a special meaning to a shell.
const shellSyntax = "\"'`\\$*?[]{}()<>|&;"

// preamble matches the comments and the commands such as "set -eu" with which a shell command begins.
var preamble = lazyregexp.New(`^(?:\s|#.*|set[ \t][-+\w \t]*(?:[ \t]#.*|[;\n]|&&))*`)

// programsOf returns the programs that a job certainly needs. In a shell command, only a leading absolute path
// counts, because any other word may be a function or a builtin.
func programsOf(j *jobspec.Job) []string {
	if j.Script != nil {
		return j.ScriptPrograms()
	}
	argv, _ := j.Argv(nil)
	programs := []string{argv[0]}
	script := preamble().ReplaceAllString(j.Command.Line, "")
	words := strings.Fields(script)
	startsWithPath := len(words) > 0 && strings.HasPrefix(words[0], "/") && !strings.ContainsAny(words[0], shellSyntax)
	firstLine, _, _ := strings.Cut(strings.ReplaceAll(script, "\\\n", " "), "\n")
	hasFallback := strings.Contains(firstLine, "||")
	if startsWithPath && !hasFallback {
		programs = append(programs, words[0])
	}
	return programs
}
