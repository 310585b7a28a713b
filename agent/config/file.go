package config

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/internal/readfile"
)

// Limits of a whole configuration, which bound the memory and the time of a load.
const (
	MaxJobs       = 100_000
	maxConfigSize = 128 << 20 // bytes
)

var tooManyJobs = "the configuration has more jobs than the limit of " + strconv.Itoa(MaxJobs)

// exceeded rejects the configuration for its size. What follows is not read.
func (l *loader) exceeded(src *source, message string) {
	if !l.full {
		l.full = true
		l.fail(inFile(src.name), "", message, "run several agents, each with a part of the jobs")
	}
}

// file is one file that was read, with what it includes.
type file struct {
	src      *source
	includes []*file
	defaults *node // inherited and own ones; nil if there are none
	jobs     []rawJob
	sections []entry // top-level keys of the whole configuration
}

// rawJob is one job as written, with the defaults that apply to it.
type rawJob struct {
	node     *node
	defaults *node
	dag      string // name of the DAG of which it is a task
	retain   int    // retainRuns of that DAG
}

// directory reads the files of one directory, by name.
func (l *loader) directory(dir string) []*file {
	l.watch(dir)
	if abs, err := filepath.Abs(dir); err == nil {
		l.trust(abs, true)
	}
	entries, err := readfile.Dir(dir)
	if err != nil {
		l.fail(inFile(dir), "", "cannot read this directory: "+reason(err), "")
		return nil
	}
	var files []*file
	for _, e := range entries { // sorted by ReadDir
		name := e.Name()
		if isLeftOut(name) {
			continue
		}
		if !isMember(name) {
			if lower := strings.ToLower(name); lower != name && isMember(lower) {
				l.warn(inFile(filepath.Join(dir, name)), "", "this file is not read: the extension must be lower case", "")
			}
			l.unreadCrontab(filepath.Join(dir, name))
			continue
		}
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			l.fail(inFile(path), "", "this is a directory with the name of a configuration file",
				"directories are not read recursively: rename it, or pass it on the command line")
			continue
		}
		files = append(files, l.open(path, readFile, l.unreadable(path)))
	}
	return files
}

// unreadCrontab warns of a crontab that is ignored because its name has no extension.
func (l *loader) unreadCrontab(path string) {
	const most = 64 << 10
	if filepath.Ext(path) != "" {
		return
	}
	if info, err := os.Stat(path); err != nil || info.Size() > most {
		return
	}
	if text, err := readFile(path); err == nil && looksLikeCrontab(text, false) {
		l.warn(inFile(path), "", "this file looks like a crontab, and is not read", "rename it to end in .crontab")
	}
}

// HasFiles reports whether a directory has files that Load would read. It returns true if
// the directory cannot be read: Load then says why.
func HasFiles(dir string) bool {
	entries, err := readfile.Dir(dir)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !isLeftOut(e.Name()) && isMember(e.Name()) })
}

// isLeftOut reports whether a file of a directory is read only if another one includes it.
func isLeftOut(name string) bool { return strings.HasPrefix(name, "_") || strings.HasPrefix(name, ".") }

// isMember reports whether a file of a directory is read. Case matters for YAML, as
// it always did, but not for crontabs.
func isMember(name string) bool {
	switch filepath.Ext(name) {
	case ".yml", ".yaml", ".hcl":
		return true
	}
	return isCrontabName(name)
}

func isCrontabName(name string) bool {
	lower := strings.ToLower(name)
	return lower == "crontab" || strings.HasSuffix(lower, ".crontab") || strings.HasSuffix(lower, ".cron")
}

// languageOf selects the parser by file name or, failing that, by content.
func languageOf(name string, text []byte) dialect {
	if isCrontabName(name) {
		return crontabDialect
	}
	switch strings.ToLower(filepath.Ext(name)) {
	case ".yml", ".yaml":
		return yamlDialect
	case ".hcl":
		return hclDialect
	}
	if looksLikeCrontab(text, true) {
		return crontabDialect
	}
	return yamlDialect
}

// named reads a file that the command line names, which may be a pipe from another program.
func (l *loader) named(name string) *file {
	if info, err := os.Stat(name); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
		l.warn(inFile(name), "", "this is a pipe: it can only be read once and will be empty on reload", "")
	}
	return l.open(name, readAny, l.unreadable(name))
}

// open reads one file and everything it includes. It returns nil if the file cannot be read,
// after a call of failed with the reason.
func (l *loader) open(name string, read func(path string) ([]byte, error), failed func(reason string)) *file {
	path, err := filepath.Abs(name)
	if f, ok := l.files[path]; ok && err == nil {
		return f
	}
	l.watch(path)
	var text []byte
	if err == nil {
		text, err = read(path)
	}
	if err != nil {
		failed(reason(err))
		l.files[path] = nil
		return nil
	}
	return l.readText(name, path, text)
}

// unreadable returns a callback that reports a read error for the file.
func (l *loader) unreadable(name string) func(reason string) {
	return func(reason string) { l.fail(inFile(name), "", "cannot read this file: "+reason, "") }
}

// readText parses and checks a file whose text was read.
func (l *loader) readText(name, path string, text []byte) *file {
	l.trust(path, false)
	text = decodeUTF16(text)
	src := &source{name: name, path: path, text: text, dialect: languageOf(filepath.Base(name), text)}
	info := l.stat(path)
	src.public = info.err == nil && readableByAll(info.info)
	f := l.read(src)
	l.inlineSecret(src)
	return f
}

// readFile reads a regular file, or what a link leads to.
func readFile(path string) ([]byte, error) { return readfile.Regular(path, MaxFileSize) }

// readAny also reads pipes and devices, for files that the command line names.
func readAny(path string) ([]byte, error) { return readfile.Any(path, MaxFileSize) }

// reason returns the cause of a file error without the path.
func reason(err error) string {
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		return pe.Err.Error()
	}
	return err.Error()
}

// read parses and checks one source and follows its includes.
func (l *loader) read(src *source) *file {
	l.size += int64(len(src.text))
	if l.size > maxConfigSize {
		l.exceeded(src, "the configuration is larger than the limit of "+strconv.Itoa(maxConfigSize>>20)+" MiB")
	}
	if src.dialect == crontabDialect && bytes.Count(src.text, []byte("\n")) > MaxJobs {
		entries := 0 // parsing them would take long
		for line := range crontabLines(src.text) {
			if !crontabAssignment().MatchString(line) {
				entries++
			}
		}
		if entries > MaxJobs {
			l.exceeded(src, tooManyJobs)
		}
	}
	l.checkMemory(src)
	if l.full {
		return &file{src: src}
	}
	l.chain = append(l.chain, src)
	defer func() { l.chain = l.chain[:len(l.chain)-1] }()

	var root *node
	var problems Diagnostics
	switch src.dialect {
	case hclDialect:
		root, problems = parseHCL(src)
	case crontabDialect:
		root, problems = l.parseCrontab(src)
	default:
		root, problems = parseYAML(src)
	}
	if len(problems) > 0 || root != nil && !ownKeys(root) {
		if foreign := foreignFormat(src); foreign != nil {
			root, problems = nil, foreign
		}
	}
	f := &file{src: src}
	l.files[src.path] = f
	for _, p := range problems {
		l.out.add(p.at, p)
	}
	if root == nil {
		return f
	}
	if root.kind != mapping {
		if len(problems) == 0 {
			hint := ""
			if root.kind == scalar && len(strings.Fields(root.text)) >= 6 {
				hint = "if this is a crontab, rename it to end in .crontab or .cron"
			}
			l.out.add(root.pos, Diagnostic{Severity: Error, Message: "the file must be a mapping with keys like jobs, not " + describe(root), Hint: hint, sealed: root.column})
		}
		return f
	}
	l.fill(f, root)
	return f
}

// ownKeys reports whether the keys of a whole file are those of a configuration.
func ownKeys(root *node) bool {
	return root.kind == mapping && !slices.ContainsFunc(root.entries, func(e entry) bool { return fileKeys.key(e.key) == nil })
}

func describe(n *node) string {
	switch n.kind {
	case list:
		return "a list"
	case mapping:
		return "a mapping"
	}
	return "a string" // which may be a secret
}

// fill checks the keys of a file, follows its includes and gathers what it defines.
func (l *loader) fill(f *file, root *node) {
	c := &checker{out: l.out, src: f.src}
	var own *node
	var jobs []rawJob
	for i := range root.entries {
		e := &root.entries[i]
		k := fileKeys.key(e.key)
		c.path = append(c.path[:0], step{key: e.key, index: -1})
		switch {
		case k == nil && strings.HasPrefix(e.key, "x-"):
			// An extension: a place for anchors.
		case e.key == "state":
			if c.check(e.value, stateKeys) {
				f.sections = append(f.sections, entry{"dataDir", e.pos, e.value.get("path")})
			}
		case e.key == "dags":
			jobs = append(jobs, l.dagJobs(c, e.value)...)
		case k == nil:
			c.unknown(e, fileKeys)
		case e.key == "jobs":
			jobs = append(jobs, l.checkJobs(c, e.value, k)...)
		case e.key == "include":
			if c.check(e.value, k) {
				l.include(f, e.value)
			}
		case e.key == "defaults":
			own = convertPriority(e.value)
			c.check(own, k)
		default:
			if e.key == "web" {
				e.value = convertTokens(e.value)
			}
			if k == webKeys || k == clusterKeys {
				e.value = l.expanded(e.value, k)
			}
			// The section readers skip malformed values, so the rest of the section is still validated.
			c.check(e.value, k)
			f.sections = append(f.sections, *e)
		}
	}
	if len(jobs) > 0 {
		l.noteKept(f, root.get("include"), own)
	}
	var inherited *node
	for _, inc := range f.includes {
		if inc != nil {
			inherited = merged(inherited, inc.defaults, jobKeys)
		}
	}
	f.defaults = merged(inherited, own, jobKeys)
	for i := range jobs {
		if f.src.dialect != crontabDialect {
			jobs[i].defaults = f.defaults
		}
	}
	f.jobs = jobs
}

// checkJobs checks a list of jobs one by one, so that problems name the job.
func (l *loader) checkJobs(c *checker, n *node, k *field) []rawJob {
	if n.kind != list {
		c.mismatch(n, k)
		return nil
	}
	if l.count += len(n.items); l.count > MaxJobs {
		l.exceeded(c.src, tooManyJobs)
		return nil
	}
	jobs := make([]rawJob, 0, len(n.items))
	for i, item := range n.items {
		c.path = append(c.path[:1], step{index: i})
		l.out.job = textOr(item.get("name"), "")
		item = convertPriority(item)
		c.check(item, k.elem)
		l.out.job = ""
		if item.kind == mapping {
			jobs = append(jobs, rawJob{node: item})
		}
	}
	c.path = c.path[:1]
	return jobs
}
