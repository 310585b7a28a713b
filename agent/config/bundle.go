package config

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/sensitive"
)

// Limits of a Bundle.
const (
	MaxBundleSize  = 16 << 20 // bytes in all files
	MaxBundleFiles = 10_000
)

// ErrBundleSize means that a Bundle exceeds a limit.
var ErrBundleSize = fmt.Errorf("the files exceed the limit of %d MiB or %d files", MaxBundleSize>>20, MaxBundleFiles)

// bundleKeys are the top-level keys that a Bundle may have. All others belong to the host.
var bundleKeys = []string{"jobs", "dags", "defaults", "limits", "include", "project", "notify", "onProblem", "heartbeat"}

// Bundle is a directory of job files in memory. Its files refer only to each other, except for secrets.
type Bundle struct {
	Version int64             // becomes jobspec.Job.Version
	Name    string            // stands for the directory in messages
	Files   map[string][]byte // by relative path, with slashes

	WasInEffect bool // this node has loaded it before

	dirs  []*os.Root // while it is being packed: where missing files come from
	total fileTotal  // of the files that came from there
}

// Pack reads the files of some directories as Load would if they were copied into one, and the files that those refer to.
// Like Define, it does not look at this machine. Of sources it uses Host and CheckTemplate. The results are nil if there
// are errors.
func Pack(dirs []string, sources Sources) (*Bundle, []Definition, Diagnostics) {
	sources.RefuseAmbiguous = true
	l := newPortableLoader(sources)
	b, files := l.openDirs(dirs)
	defer b.close()
	if files == nil {
		return nil, nil, l.result(tree.Pos{})
	}
	l.files.warnOfSkippedFiles()
	if l.ErrorCount() == 0 { // a broken file includes nothing
		b.noteLeftOut(l.collector)
	}
	if l.ErrorCount() == 0 && l.files.count == 0 && !l.files.listsJobs {
		// A step that should have written the files has probably failed.
		problem := "this directory defines no job"
		if len(files) == 0 {
			problem = "this directory has no files that end in .yaml, .yml, .hcl or .crontab"
		}
		l.Fail(tree.InFile(b.Name), "jobs", problem, "to remove all jobs, apply a file with jobs: []")
	}
	definitions, diags := l.define(files)
	if diags.HasErrors() {
		return nil, nil, diags
	}
	return b, definitions, diags
}

// loadDirs implements Sources.AsBundle.
func loadDirs(sources Sources) (*Config, Diagnostics) {
	l := newLoader(sources)
	l.disk.portable = sources.OnlyJob == ""
	b, files := l.openDirs(sources.Dirs)
	defer b.close()
	if files == nil || l.full {
		return nil, l.result(tree.Pos{})
	}
	cfg := l.assemble(files)
	if cfg != nil && cfg.Explanation != nil {
		cfg.Explanation.Settings = slices.DeleteFunc(cfg.Explanation.Settings, isHostSetting)
	}
	return cfg, l.result(tree.Pos{})
}

// isHostSetting reports whether a value belongs to a section that a Bundle cannot have.
func isHostSetting(v Value) bool {
	section, _, _ := strings.Cut(v.Key, ".")
	return !slices.Contains(bundleKeys, section)
}

// Define returns the jobs of the Bundle, as Pack does, but accepts ambiguous settings.
func (b *Bundle) Define(sources Sources) ([]Definition, Diagnostics) {
	l := newPortableLoader(sources)
	return l.define(l.files.bundle(b))
}

// read returns the content of a file of at most limit bytes.
func (b *Bundle) read(name string, limit int) (text []byte, err error) {
	text, ok := b.Files[name]
	switch {
	case !ok && b.dirs == nil:
		return nil, fs.ErrNotExist
	case !ok:
		text, err = b.add(name)
	}
	if len(text) > limit {
		return nil, fmt.Errorf("it is larger than the limit of %d MiB", limit>>20)
	}
	return text, err
}

// bundle reads the files at the top of a Bundle, by name.
func (r *fileReader) bundle(b *Bundle) (files []*file) {
	for _, name := range slices.Sorted(maps.Keys(b.Files)) {
		if !strings.Contains(name, "/") && Loads(name) {
			files = append(files, r.openBundled(b, name, nil))
		}
	}
	return files
}

// bundledPath is the prefix of Source.Path for a file in a Bundle. It contains a NUL byte, so it cannot match a path on a
// disk.
const bundledPath = "\x00/"

// openBundled is open for a file of a Bundle.
func (r *fileReader) openBundled(b *Bundle, name string, include *tree.Node) *file {
	src := &tree.Source{Name: b.shown(name), Path: bundledPath + name, Info: &sourceInfo{bundle: b, public: r.disk.portable}}
	if f, ok := r.files[src.Path]; ok || r.full {
		return f
	}
	var err error
	if src.Text, err = b.read(name, MaxFileSize); err != nil {
		r.unreadable(src, include, err)
		return nil
	}
	f := r.read(src)
	if infoOf(src).secretAt.Line > 0 {
		r.Warn(infoOf(src).secretAt, "", "this file contains a secret, and applying the file would store the secret on every node",
			"put the secret into a file on the nodes and use "+src.Spell("fromFile")+" or "+src.Spell("fromEnvVar"))
	}
	return f
}

// shown returns the name of a file in messages.
func (b *Bundle) shown(name string) string {
	dir := b.Name
	if found := b.dirsWith(name); len(found) > 0 {
		dir = found[0].Name()
	}
	return filepath.Join(dir, filepath.FromSlash(name))
}

// within returns the name of the file in a Bundle that the value of a key refers to. It reports a path that
// leaves the Bundle, and returns "" then.
func within(out *collector, n *tree.Node, key string) string {
	name, err := nameOf(n.Src, n)
	if err != nil {
		out.Fail(n.Pos, key, key+": "+diag.Quote(sensitive.WithoutLogin(n.Text))+" is not within the directory that is applied",
			"move the file there, and write its relative path with /")
	}
	return name
}

// belongsToHost reports a top-level key that a Bundle must not have.
func (r *fileReader) belongsToHost(f *file, e tree.Entry) bool {
	if bundleOf(f.src) == nil || slices.Contains(bundleKeys, e.Key) || fileKeys.key(e.Key) == nil && e.Key != "state" {
		return false
	}
	r.Add(e.Pos, Diagnostic{Severity: Error, Key: e.Key,
		Message: f.src.Spell(e.Key) + " belongs to the host, and cannot be applied",
		Hint:    "move it to the configuration of each node; applied files may contain only " + diag.AndList(bundleKeys)})
	return true
}

// bundled reports whether the job is one of a Bundle.
func (b *jobBuilder) bundled() bool { return b.own.Src != nil && bundleOf(b.own.Src) != nil }

// checkMachine rejects a job of a Bundle that this node would have to run, and cannot. An unusable env_file
// only disables its jobs.
func (b *jobBuilder) checkMachine() {
	if j := b.job; !b.trial || !b.bundled() || j.Excluded || !j.Enabled && j.DisabledReason == "" {
		return
	}
	if cause := b.job.DisabledReason; cause != "" && !b.lacksFile {
		b.Fail(cmp.Or(b.all.Get("user"), b.all.Get("group")).Pos, "user", cause, "add it, or restrict the job with nodes")
	}
	b.all.Each(b.checkSecretFile)
}

// checkSecretFile reports the secret file of a value if it cannot be read. It returns false for a known value.
func (b *jobBuilder) checkSecretFile(n *tree.Node) bool {
	if n.Kind == tree.Scalar || b.checkedSecrets[n] {
		return false
	}
	b.checkedSecrets[n] = true // defaults are shared by many jobs
	if file := n.Str("fromFile"); file != "" {
		if _, err := (Secret{FromFile: file}).ResolveForReport(); err != nil {
			b.Fail(n.Get("fromFile").Pos, "fromFile", "cannot read the secret file "+diag.Quote(file)+": "+reason(err), "create it on each node that may run the job")
		}
	}
	return true
}
