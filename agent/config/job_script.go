package config

import (
	"bytes"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/shelltext"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// shippedFiles reads the keys script and files. All nodes read the files, even those that never run the job, because the
// contents count for the job-set ID.
func (b *jobBuilder) shippedFiles() {
	script, list := b.scriptPath(), b.all.Get("files")
	if b.job.Approval || script == nil && len(list.Elements()) == 0 {
		return
	}
	set, err := b.readSet(script, list)
	if err == nil && script != nil {
		err = b.readScript(set, script)
	}
	if problem, ok := errors.AsType[*fileProblem](err); ok {
		b.unusableFile(*problem, b.job.Enabled && !b.job.Excluded)
		return
	}
	b.job.Files = set
	b.refuseMatchedSecrets(script, list)
}

// scriptPath reads the key script as the job's command. It returns the value that names the file, or nil.
func (b *jobBuilder) scriptPath() *tree.Node {
	n := b.own.Get("script")
	if n == nil || n.Bad {
		return nil
	}
	words := n.OneOrMany()
	switch {
	case len(words) > 0 && words[0].Kind != tree.Scalar: // The checker reports it.
	case b.own.Get("command") != nil:
		b.Fail(n.Pos, "script", "a job cannot have both command and script", "remove one of them; to deploy a file for a command, list it in files")
	case len(words) == 0 || words[0].Blank():
		b.Fail(n.Pos, "script", "the path of the script is empty", "write the path, or a list of the path and the arguments")
	default:
		b.commandOf(n, "script")
		b.job.Command.Argv = texts(words)
		return words[0]
	}
	return nil
}

// readSet reads the job's files. script and list may be nil.
func (b *jobBuilder) readSet(script, list *tree.Node) (*jobfiles.Set, error) {
	// The jobs that forEach makes from one definition have the same YAML nodes, so they share one Set.
	return b.sets.get(shippedSet{b.own.Src, script, list}, func(shippedSet) (*jobfiles.Set, error) {
		files, err := b.shipper.listed(b.own.Src, list)
		if err != nil {
			return nil, err
		}
		for _, f := range files {
			b.warnOfSourcedFile(list, f)
		}
		if script != nil {
			f, err := b.shipper.named(b.own.Src, script, "script")
			if err != nil {
				return nil, err
			}
			files = append(slices.Clip(files), f)
		}
		dir, _ := nameOf(b.own.Src, withText(b.own, ".")) // A file is within its own configuration directory.
		return jobfiles.NewSet(dir, files), nil
	})
}

// shippedSet identifies the values from which a jobfiles.Set is read.
type shippedSet struct {
	job          *tree.Source
	script, list *tree.Node
}

// readScript checks the script in a set, and finds out how to run it.
func (b *jobBuilder) readScript(set *jobfiles.Set, n *tree.Node) error {
	name, _ := nameOf(b.own.Src, n) // The file has been read.
	text := set.File(name).Content
	interpreter, extension := interpreterOf(text), strings.ToLower(path.Ext(name))
	problem := &fileProblem{at: n.Pos, key: "script"}
	switch fault := editorFault(name, text); {
	case fault != "":
		problem.message, problem.hint = "the script "+diag.Quote(n.Text)+" "+fault, editorFaultHint
	case len(bytes.TrimSpace(text)) == 0:
		problem.message = "the script " + diag.Quote(n.Text) + " is empty"
	case interpreter == nil && bytes.IndexByte(text, 0) >= 0:
		problem.message = diag.Quote(n.Text) + " is a binary file, not a script"
		problem.hint = "list it in files, and start it with command: $" + jobfiles.Variable + "/" + n.Text
	case interpreter == nil && bytes.HasPrefix(bytes.TrimSpace(text), []byte("#!")):
		problem.message = "the script " + diag.Quote(n.Text) + " does not begin with a complete #! line"
		problem.hint = "name the interpreter in the first line, and remove any empty lines and spaces before the #!"
	case interpreter == nil && otherLanguages[extension] != "" && isUnixShell(b.all.Str("shell")):
		problem.message = "the script " + diag.Quote(n.Text) + " has no #! line, so the shell would run it"
		problem.hint = "begin the script with a line such as #!/usr/bin/env " + otherLanguages[extension]
	default:
		b.job.Script = &jobspec.Script{Name: name, Interpreter: interpreter}
		return nil
	}
	return problem
}

// otherLanguages has the usual interpreters of scripts that are not meant for a shell, by file extension. A shell would run
// parts of such a script, for example a command in backquotes within a Python docstring.
var otherLanguages = map[string]string{
	".py": "python3", ".pl": "perl", ".rb": "ruby", ".php": "php", ".lua": "lua", ".r": "Rscript",
	".js": "node", ".mjs": "node", ".cjs": "node", ".ts": "node",
}

// isUnixShell reports whether the value of the key shell is the default or a common shell, and not a program such as python3.
func isUnixShell(shell string) bool {
	return shell == "" || shelltext.IsShell(shell)
}

// interpreterOf returns the program in the #! line of a script, or nil. As on Linux, the rest of the line is one argument.
func interpreterOf(text []byte) []string {
	line, _, _ := bytes.Cut(text, []byte("\n"))
	rest, found := bytes.CutPrefix(line, []byte("#!"))
	words := strings.TrimSpace(string(rest))
	if !found || words == "" {
		return nil
	}
	if i := strings.IndexAny(words, " \t"); i >= 0 {
		return []string{words[:i], strings.TrimSpace(words[i:])}
	}
	return []string{words}
}

// warnOfIgnoredInterpreter warns of a command whose #! line does not name the job's shell. In a command, the line is only a
// comment. Syntax of bash such as [[ would then fail in /bin/sh, and the command would take the wrong branch.
func (b *jobBuilder) warnOfIgnoredInterpreter() {
	interpreter := interpreterOf([]byte(b.job.Command.Line))
	if interpreter == nil {
		return
	}
	shell := run.ShellArgv(b.all.Str("shell"), "")[0]
	isShell := func(word string) bool { return path.Base(word) == path.Base(shell) }
	if !slices.ContainsFunc(strings.Fields(strings.Join(interpreter, " ")), isShell) {
		b.Warn(b.commandValue().Pos, "command", "the #! line of a command has no effect: the job's shell is "+shell,
			"name the interpreter in shell, or move the command to a file and name that in script")
	}
}

const editorFaultHint = `save the file as UTF-8 without a byte order mark, and with Unix line endings; in Git, add "* text=auto eol=lf" to .gitattributes`

// editorFault returns what is wrong with the encoding or the line endings of a script, or "". Scripts for Windows may have
// any encoding and line endings.
func editorFault(name string, text []byte) string {
	lines, _, _ := bytes.Cut(text, []byte{0}) // A self-extracting script ends in binary data.
	switch {
	case slices.Contains([]string{".bat", ".cmd", ".ps1"}, strings.ToLower(path.Ext(name))):
	case !bytes.Equal(readfile.UTF8(text), text):
		return "begins with a byte order mark"
	case bytes.Contains(lines, []byte("\r\n")):
		return "has Windows line endings"
	case bytes.Contains(lines, []byte("\r")) && !bytes.Contains(lines, []byte("\n")):
		return "has carriage returns as line endings"
	}
	return ""
}

// warnOfSourcedFile warns if a shell script in files has an editorFault. Other files may be data, and are not checked.
func (b *jobBuilder) warnOfSourcedFile(list *tree.Node, f *jobfiles.File) {
	if ext := path.Ext(f.Name); ext != ".sh" && ext != ".bash" {
		return
	}
	if fault := editorFault(f.Name, f.Content); fault != "" {
		b.Warn(list.Pos, "files", "the shell script "+diag.Quote(f.Name)+" "+fault, editorFaultHint)
	}
}
