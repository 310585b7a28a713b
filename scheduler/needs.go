package scheduler

import (
	"os"
	"strings"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/run"
)

// PrefersReadyNodes reports whether this node may get the job, and passes it to another one while it cannot start it.
func (j *Job) PrefersReadyNodes() bool {
	hasOwner := j.ClusterPolicy != election.EveryNode
	return hasOwner && len(j.Nodes) > 0 && !j.Excluded && !j.SwitchedOff()
}

// FindLacks returns what this machine lacks to start some jobs. It reads files, and so does obstacle, which is
// run.Obstacle outside simulations.
func FindLacks(jobs []*Job, obstacle func(run.Spec) string) election.Lacks {
	f := lackFinder{obstacle: obstacle, files: make(map[neededFile]error), programs: make(map[neededProgram]string)}
	lacks := make(election.Lacks)
	for _, j := range jobs {
		if reason := f.lackOf(j); reason != "" {
			lacks[j.Name] = reason
		}
	}
	return lacks
}

// lackFinder keeps its results, because thousands of jobs can need the same few files.
type lackFinder struct {
	obstacle func(run.Spec) string
	files    map[neededFile]error
	programs map[neededProgram]string
}

// neededFile is the file of a variable. The account of the job decides which links are followed.
type neededFile struct {
	path string
	as   *RunAs
}

// neededProgram has all that the search for a program depends on.
type neededProgram struct {
	name, dir, searchPath string
}

func (f *lackFinder) lackOf(j *Job) string {
	if j.DisabledReason != "" || j.Approval {
		return j.DisabledReason
	}
	searchPath := os.Getenv("PATH")
	for _, v := range j.Environment {
		if err := f.checkFile(j, v.FromFile); err != nil {
			return "variable " + v.Key + ": " + err.Error()
		}
		if v.Key == "PATH" {
			searchPath = v.Value
		}
	}
	dir := j.WorkingDirectory
	if j.Crontab != nil { // it starts without its account's home
		dir = ""
	}
	for _, name := range j.programs() {
		if reason := f.checkProgram(neededProgram{name, dir, searchPath}); reason != "" {
			return reason
		}
	}
	return ""
}

// checkFile returns why a job cannot get a variable from a file. path may be "".
func (f *lackFinder) checkFile(j *Job, path string) error {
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

// shellSyntax has the characters with which a word can mean something else to a shell.
const shellSyntax = "\"'`\\$*?[]{}()<>|&;"

// programs returns the programs that a job certainly needs. Of a line for the shell, only an absolute path at its
// start is certain: another word may be a function or a builtin.
func (j *Job) programs() []string {
	programs := []string{argv(j)[0]}
	words := strings.Fields(j.Command.Line)
	startsWithPath := len(words) > 0 && strings.HasPrefix(words[0], "/") && !strings.ContainsAny(words[0], shellSyntax)
	script := strings.ReplaceAll(strings.TrimSpace(j.Command.Line), "\\\n", " ")
	firstLine, _, _ := strings.Cut(script, "\n")
	hasFallback := strings.Contains(firstLine, "||")
	if startsWithPath && !hasFallback {
		programs = append(programs, words[0])
	}
	return programs
}
