package config

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/syntax"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Limits of a whole configuration, which bound the memory and the time of a load.
const (
	MaxJobs       = 100_000
	maxConfigSize = 128 << 20 // bytes
)

// MaxFileSize is the limit of one file, in bytes. It is far above real use.
const MaxFileSize = 32 << 20

var tooManyJobs = "the configuration has more jobs than the limit of " + strconv.Itoa(MaxJobs)

// fileReader reads files with their includes, and checks them against the schema.
type fileReader struct {
	*collector
	disk      *disk
	crontab   func(*tree.Source) (*tree.Node, Diagnostics) // the parser of crontabs
	files     map[string]*file                             // by absolute path; nil if it cannot be read
	chain     []string                                     // names of the files being read, outermost first
	size      int64                                        // of all files, in bytes
	count     int                                          // of the jobs in all files
	listsJobs bool                                         // a file has the key jobs, perhaps with an empty list
	expansion int                                          // bytes that variables have added
	listings  memo[*Bundle, listing]                       // see listingOf
	root      bool                                         // the agent runs as root
	project   *tree.Node                                   // of the Bundle; nil: none
	skipped   []skippedFile
}

// file is one file that was read, with what it includes.
type file struct {
	src      *tree.Source
	isEmpty  bool // it contains nothing but comments
	depth    int  // position in loader.chain, from 1; 0 after it was read
	includes []*file
	defaults *tree.Node // inherited and own ones; nil if there are none
	jobs     []rawJob
	sections []tree.Entry // top-level keys of the whole configuration

	ownDefaults *tree.Entry // nil if the file sets none
	listsJobs   bool        // it has the key jobs or dags, perhaps with an empty list
}

// rawJob is one job as written, with the defaults that apply to it.
type rawJob struct {
	own      *tree.Node
	defaults *tree.Node
	dag      string                // name of the DAG of which it is a task
	sources  map[string]*tree.Node // the key "from" of each parameter that has one
	sensor   bool                  // the task has the type sensor
	retain   int                   // retainRuns of that DAG
	family   *family               // the definition with forEach that the job comes from, or nil
	job      *jobspec.Job          // set by build

	writtenCommand  *tree.Node // the list in command before the variable of the family was substituted, or nil
	lacksFile       bool       // the job is disabled because it cannot use a file
	inheritsNothing bool       // an entry of the machine's crontabs does not get the agent's environment
}

// directory reads the files of one directory, by name.
func (r *fileReader) directory(dir string) (files []*file) {
	for _, name := range r.configNames(dir) {
		files = append(files, r.open(filepath.Join(dir, name), readfile.Regular, nil))
	}
	return files
}

// configNames returns the sorted names of the files to load from a directory.
func (r *fileReader) configNames(dir string) (loaded []string) {
	r.disk.watch(dir)
	r.disk.checkWriters(absolute(dir), true)
	names, err := r.disk.names(dir)
	if err != nil {
		r.Fail(tree.InFile(dir), "", "cannot read this directory: "+reason(err), "")
		return nil
	}
	for _, name := range names {
		path := filepath.Join(dir, name)
		switch {
		case isIncludeOnly(name):
		case isConfigName(name):
			if info, err := r.disk.stat(absolute(path)); err == nil && info.IsDir() {
				r.Fail(tree.InFile(path), "", "this is a directory with the name of a configuration file",
					"directories are not read recursively: rename this directory, or pass it on the command line")
				continue
			}
			loaded = append(loaded, name)
		case isConfigName(strings.ToLower(name)):
			r.skipped = append(r.skipped, skippedFile{path, "this file is not read: the extension must be lower case", ""})
		case filepath.Ext(name) == "":
			if text, err := readfile.Regular(path, 64<<10); err == nil && crontab.Detect(readfile.UTF8(text), false) {
				r.skipped = append(r.skipped, skippedFile{path, "this file looks like a crontab, and is not read", "rename it to end in .crontab"})
			}
		}
	}
	return loaded
}

// skippedFile is a file in a directory that seems to have jobs, but is not loaded because of its name.
type skippedFile struct{ path, message, hint string }

// warnOfSkippedFiles is called after all files have been read, because an include or the crontabs section may name a
// skipped file.
func (r *fileReader) warnOfSkippedFiles() {
	for _, f := range r.skipped {
		if !r.disk.watched[absolute(f.path)] {
			r.Add(tree.InFile(f.path), Diagnostic{Severity: Warning, Message: f.message, Hint: f.hint, Ignored: true})
		}
	}
	r.skipped = nil
}

// jobFiles returns the value of Config.JobFiles.
func (r *fileReader) jobFiles() map[string]int {
	counts := make(map[string]int)
	for path, f := range r.files {
		if f != nil && bundleOf(f.src) == nil && (len(f.jobs) > 0 || f.isEmpty) {
			counts[path] = len(f.jobs)
		}
	}
	return counts
}

// HasFiles reports whether a directory has files that Load would read. It returns true if the
// directory cannot be read, so that Load reports the error.
func HasFiles(dir string) bool {
	entries, err := readfile.Dir(dir)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return Loads(e.Name()) })
}

// Loads reports whether Load reads a file with this base name from a directory in Sources.Dirs.
func Loads(name string) bool { return !isIncludeOnly(name) && isConfigName(name) }

// isIncludeOnly reports whether a file of a directory is read only if another one includes it.
func isIncludeOnly(name string) bool {
	return strings.HasPrefix(name, "_") || strings.HasPrefix(name, ".")
}

// isConfigName reports whether a file in a directory is loaded. Only crontab names are case-insensitive.
func isConfigName(name string) bool {
	return slices.Contains([]string{".yml", ".yaml", ".hcl"}, filepath.Ext(name)) || isCrontabName(name)
}

// named reads a file given on the command line, which may be a pipe from another program.
func (r *fileReader) named(name string) *file {
	if info, err := readfile.Stat(name); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
		r.Warn(tree.InFile(name), "", "this is a pipe: it can only be read once and will be empty on reload", "")
	}
	return r.open(name, readfile.Any, nil)
}

// open reads one file and everything it includes. It returns nil if the file cannot be read.
// include is the value that names the file, if any.
func (r *fileReader) open(name string, read func(path string, limit int64) ([]byte, error), include *tree.Node) *file {
	path := absolute(name)
	if f, ok := r.files[path]; ok {
		return f
	}
	r.disk.watch(path)
	text, err := r.disk.content(path, read, MaxFileSize)
	if err != nil {
		r.unreadable(&tree.Source{Name: name, Path: path}, include, err)
		return nil
	}
	info, err := r.disk.stat(path)
	public := err == nil && readableByAll(info) && !r.disk.portable
	src := &tree.Source{Name: name, Path: path, Text: text, Info: &sourceInfo{root: rootOf(path, include), public: public}}
	if r.refusesWritable(src) {
		r.files[path] = nil
		return nil
	}
	r.disk.warnIfWritable(path)
	f := r.read(src)
	if infoOf(src).secretAt.Line > 0 {
		r.Warn(infoOf(src).secretAt, "", "all users on this machine can read this file, and it contains a secret",
			"chmod o-rwx "+name+", or move the secret to a separate file and use "+src.Spell("fromFile"))
	}
	return f
}

// unreadable reports that a file cannot be read. include is the value that names it, if any.
func (r *fileReader) unreadable(src *tree.Source, include *tree.Node, err error) {
	switch r.files[src.Path] = nil; {
	case errors.Is(err, ErrBundleSize):
		r.exceeded(src, err.Error())
	case include != nil && !errors.As(err, new(duplicateError)):
		r.Fail(include.Pos, "include", "cannot read "+src.Name+": "+reason(err), "the path is relative to this file's directory")
	default:
		r.Fail(tree.InFile(src.Name), "", "cannot read this file: "+reason(err), "")
	}
}

// readFile reads a regular file, following symbolic links.
func readFile(path string) ([]byte, error) { return readfile.Regular(path, MaxFileSize) }

// reason returns the cause of a file error without the path.
func reason(err error) string {
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		return pe.Err.Error()
	}
	return err.Error()
}

// read parses and checks one source and follows its includes.
func (r *fileReader) read(src *tree.Source) *file {
	src.Text = readfile.UTF8(src.Text)
	src.Dialect = languageOf(filepath.Base(src.Name), src.Text)
	r.size += int64(len(src.Text))
	if r.size > maxConfigSize {
		r.exceeded(src, "the configuration is larger than the limit of "+strconv.Itoa(maxConfigSize>>20)+" MiB")
	}
	checkMemory(r.collector, src, estimateJobs(src), memoryPerJob)
	if r.full {
		return &file{src: src}
	}
	r.chain = append(r.chain, src.Name)
	f := &file{src: src, depth: len(r.chain)}
	r.files[src.Path] = f
	defer func() { r.chain, f.depth = r.chain[:len(r.chain)-1], 0 }()

	parsers := [...]func(*tree.Source) (*tree.Node, Diagnostics){tree.YAML: syntax.ParseYAML, tree.HCL: readHCL, tree.Crontab: r.crontab}
	root, problems := parsers[src.Dialect](src)
	unknown := func(e tree.Entry) bool { return fileKeys.writtenKey(e.Key) == nil }
	if len(problems) > 0 || root != nil && (root.Kind != tree.Mapping || slices.ContainsFunc(root.Entries, unknown)) {
		if foreign := foreignFormat(src); foreign != nil {
			root, problems = nil, foreign
		}
	}
	r.AddAll(problems)
	f.isEmpty = len(root.Members()) == 0 || src.Dialect == tree.Crontab && len(root.Get("jobs").Elements()) == 0
	if root.Is(tree.Mapping) {
		r.fill(f, root)
	} else if root != nil && len(problems) == 0 {
		hint := ""
		if len(strings.Fields(root.Text)) >= 6 {
			hint = "if this is a crontab, rename it to end in .crontab or .cron"
		}
		r.Fail(root.Pos, "", "the file must be a mapping with keys like jobs, not "+describe(root), hint)
	}
	return f
}

func describe(n *tree.Node) string {
	switch n.Kind {
	case tree.List:
		return "a list"
	case tree.Mapping:
		return "a mapping"
	}
	return "a string" // which may be a secret
}

// fill checks the keys of a file, follows its includes and gathers what it defines.
func (r *fileReader) fill(f *file, root *tree.Node) {
	top := checker{out: r.collector, src: f.src, path: make([]step, 0, 16)} // capacity avoids an allocation per key
	var own *tree.Node
	for _, e := range root.Entries {
		k, c := fileKeys.writtenKey(e.Key), top.at(step{key: e.Key})
		if e.Key == "jobs" && e.Value.Kind == tree.Mapping {
			e.Value = c.jobList(e.Value)
		}
		e.Value = listed(e.Value, k)
		switch {
		case strings.HasPrefix(e.Key, "x-"):
			// An extension: a place for anchors.
		case r.belongsToHost(f, e), r.disk.portable && k != nil && !slices.Contains(bundleKeys, e.Key):
		case e.Key == "state":
			if c.check(e.Value, stateKeys) {
				f.sections = append(f.sections, tree.Entry{Key: "dataDir", Pos: e.Pos, Value: e.Value.Get("path")})
			}
		case e.Key == "dags":
			f.listsJobs = true
			r.addDAGs(f, c, e.Value)
		case k == nil:
			top.unknown(e, fileKeys)
		case e.Key == "jobs" && e.Value.Kind != tree.List:
			c.mismatch(e.Value, k)
		case e.Key == "jobs":
			f.listsJobs = true
			r.listsJobs = r.listsJobs || f.src.Dialect != tree.Crontab
			for i, item := range r.counted(f, e.Value.Items) {
				f.addJob(c.at(step{entry: i + 1}), rawJob{own: item})
			}
		case e.Key == "include":
			if c.check(e.Value, k) {
				r.include(f, e.Value)
			}
		case e.Key == "project":
			if c.check(e.Value, k) {
				r.setProject(e.Value)
			}
		case e.Key == "defaults":
			own = convertPriority(e.Value)
			c.check(own, k)
			own, _ = splitKeys(c.withLongKeys(own, k), k) // jobs must not inherit rejected keys, such as after
			if len(own.Entries) > 0 {
				f.ownDefaults = &tree.Entry{Key: e.Key, Pos: e.Pos, Value: own}
			}
		case e.Key == "notify", slices.Contains(alertKeys, e.Key):
			r.addAlertSection(f, c, e, k)
		default:
			if k == webKeys {
				e.Value = convertTokens(e.Value)
			}
			if k == webKeys || k == clusterKeys {
				e.Value = r.expanded(e.Value, k)
			}
			// The section readers skip malformed values, so the rest of the section is still validated.
			c.check(e.Value, k)
			e.Value = c.withLongKeys(e.Value, k)
			f.sections = append(f.sections, e)
		}
	}
	var layers []*tree.Node
	for _, inc := range f.includes {
		layers = append(layers, inc.defaults)
	}
	layers = append(layers, own)
	f.defaults = mergedDefaults(layers)
	for i := range f.jobs {
		f.jobs[i].defaults = f.defaults
	}
	if len(f.jobs) > 0 {
		noteKeptDefaults(r.collector, root.Get("include").Elements(), layers)
	}
}

// counted counts jobs towards MaxJobs. It returns them, or none if they exceed the limit.
func (r *fileReader) counted(f *file, jobs []*tree.Node) []*tree.Node {
	if r.count += len(jobs); r.count > MaxJobs {
		r.exceeded(f.src, tooManyJobs)
		return nil
	}
	f.jobs = slices.Grow(f.jobs, len(jobs))
	return jobs
}

// addJob checks a job against the schema and adds it to the file.
func (f *file) addJob(c checker, r rawJob) {
	r.own = convertPriority(r.own)
	c.out.InJob = r.own.Str("name")
	c.check(r.own, jobKeys)
	r.own = c.withLongKeys(r.own, jobKeys)
	c.out.InJob = ""
	if r.own.Kind == tree.Mapping {
		f.jobs = append(f.jobs, r)
	}
}

// splitKeys returns a copy of n with only the keys that f describes, and the other entries.
func splitKeys(n *tree.Node, f *field) (known *tree.Node, rest []tree.Entry) {
	known = n.Clone()
	known.Entries = slices.DeleteFunc(known.Entries, func(e tree.Entry) bool { return f.key(e.Key) == nil })
	return known, slices.DeleteFunc(slices.Clone(n.Entries), func(e tree.Entry) bool { return f.key(e.Key) != nil })
}

// noteKeptDefaults adds a note about defaults that stay in effect after a later include, because yacron2 1.2
// reset them. layers are the defaults of each included path, then the file's own.
func noteKeptDefaults(out *collector, paths, layers []*tree.Node) {
	if len(layers) != len(paths)+1 {
		return // reported as an error
	}
	last := map[string]int{} // by path: the last layer that sets it
	for i, layer := range layers {
		visitScalars(layer, jobKeys, "", "", func(path, _ string) { last[path] = i })
	}
	for i := range len(paths) - 1 {
		var kept []string
		visitScalars(layers[i], jobKeys, "", "", func(path, spelled string) {
			if last[path] == i {
				kept = append(kept, spelled)
			}
		})
		if len(kept) > 0 {
			out.Note(paths[i].Pos, "include", "jobs in this file inherit "+diag.AndList(kept)+" from this include; yacron2 1.2 reset these defaults when it read the next include", "")
		}
	}
}

// visitScalars calls visit with the path of each single value, as the schema and as its file spell it.
// Lists and mappings of free keys are left out: they were merged in 1.2, too.
func visitScalars(n *tree.Node, f *field, path, spelled string, visit func(path, spelled string)) {
	for _, e := range n.Members() {
		path, spelled := path+e.Key, spelled+tree.Spell(e.Value, e.Key)
		if e.Value.IsShort() && e.Value.Kind == tree.Scalar {
			spelled = tree.Spell(e.Value, e.Key)
		}
		if k := f.key(e.Key); k != nil && e.Value.Kind == tree.Scalar {
			visit(path, spelled)
		} else if k != nil {
			visitScalars(e.Value, k, path+".", spelled+".", visit)
		}
	}
}
