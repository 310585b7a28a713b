package config

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Definition is a job as its files define it, whatever the machine.
type Definition struct {
	// Job lacks what depends on the machine: its account, the variables of env_file, and Excluded.
	Job *jobspec.Job
	// Settings are the keys that do not have their built-in value, in the order of the reference.
	Settings []Setting
	Origin   Origin
}

// FileKeyPrefix begins the Key of a Setting that stands for one of the job's files. The name of the file follows.
const FileKeyPrefix = "files."

func sizeText(size int) string {
	if size == 1 {
		return "1 byte"
	}
	return strconv.Itoa(size) + " bytes"
}

// Setting is one key of a Definition.
type Setting struct {
	Key    string // such as onFailure.retry.jitter
	Text   string // the value; *** stands for what may be a secret
	Secret bool   // Text is masked, in whole or in part

	meaning string // differs if and only if the job behaves differently; "": Text does
}

// Sum returns a keyed hash of the value, or "" if it is enough to compare Text. With the key, the hash of a
// Secret allows testing guesses of its value.
func (s Setting) Sum(key string) string {
	if s.meaning == "" {
		return ""
	}
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte(s.meaning))
	return hex.EncodeToString(mac.Sum(nil)[:8])
}

// ChangedSettings returns the sorted keys in which two definitions of a job differ.
func ChangedSettings(before, after Definition) (keys []string) {
	meanings := func(d Definition) map[string]string {
		all := make(map[string]string, len(d.Settings))
		for _, s := range d.Settings {
			all[s.Key] = cmp.Or(s.meaning, s.Text)
		}
		return all
	}
	old := meanings(before)
	for key, meaning := range meanings(after) {
		if was, known := old[key]; !known || was != meaning {
			keys = append(keys, key)
		}
		delete(old, key)
	}
	keys = slices.AppendSeq(keys, maps.Keys(old))
	slices.Sort(keys)
	return keys
}

// IsInformational reports whether a key from ChangedSettings is only shown to people, so that a change of
// the key cannot make the job fail.
func IsInformational(key string) bool {
	name, _, _ := strings.Cut(key, ".")
	k := jobKeys.key(name)
	return k != nil && k.info
}

// Define reads the jobs of a configuration. It checks only the sections for alerts besides, and does not look at
// accounts, secret files or variables, so it gives the same result on every machine. The result is nil if there are errors.
func Define(sources Sources) ([]Definition, Diagnostics) {
	sources.RefuseAmbiguous = true
	l := newPortableLoader(sources)
	return l.define(l.roots())
}

// newPortableLoader returns a loader that reads only jobs, and looks nothing up on this machine.
func newPortableLoader(sources Sources) *loader {
	l := newLoader(sources)
	l.disk.portable = true
	return l
}

// inputFiles holds the files from which a Config was loaded. Their text is far smaller than the Settings of their jobs.
type inputFiles struct {
	inline  []Inline
	names   []string          // of the files that were not included
	texts   map[string][]byte // by absolute path, also of includes, except files and the files of jobs
	bundle  *Bundle
	project string // of bundle
}

// Definitions parses the jobs again from the files as they were loaded with Sources.Retain. With an apply section
// these are the jobs of the Bundle, and otherwise all but those of this machine's crontabs.
func (c *Config) Definitions() ([]Definition, Diagnostics) {
	switch {
	case c.inputs.bundle != nil:
		return c.inputs.bundle.Define(Sources{})
	case c.Apply != nil:
		return nil, nil
	}
	l := c.inputs.replay()
	return l.define(l.roots())
}

// replay returns a loader that reads the host's files as they were.
func (o inputFiles) replay() *loader {
	l := newPortableLoader(Sources{Inline: o.inline, Files: o.names})
	l.disk.replay = true
	l.disk.texts = o.texts
	return l
}

// Definition parses one of the jobs again, and reports whether it exists. Unlike Definitions it finds all kinds of
// jobs, and the result has the loaded Job.
func (c *Config) Definition(name string) (Definition, bool) {
	i := slices.IndexFunc(c.Jobs, func(j *jobspec.Job) bool { return j.Name == name })
	if i < 0 {
		return Definition{}, false
	}
	job := c.Jobs[i]
	if job.Crontab != nil {
		return entryDefinition(job, c.overrides[name]), true
	}
	l := c.inputs.replay()
	var files []*file
	if job.Version != 0 {
		files = l.files.bundle(c.inputs.bundle)
	} else {
		files = l.roots()
	}
	written, _, _ := l.gather(files)
	for _, r := range written {
		if r.own.Str("name") == name {
			r.job = job
			return r.definition(), true
		}
	}
	return Definition{}, false
}

// entryDefinition describes an entry of this machine's crontabs, whose text is not retained, by the keys of a job.
func entryDefinition(job *jobspec.Job, overrides []Setting) Definition {
	d := Definition{Job: job, Origin: Origin{File: job.Crontab.Root}}
	d.add("command", job.Command.Line, false)
	d.add("schedule", job.ScheduleText, false)
	d.add("shell", job.Shell, false)
	for _, v := range job.Environment {
		d.add("environment."+v.Key, v.Value, true)
	}
	if job.RunAs != nil {
		d.add("user", job.RunAs.Login, false)
	}
	if job.WorkingDirectory != "" {
		d.add("workingDirectory", job.WorkingDirectory, false)
	}
	d.Settings = append(d.Settings, overrides...)
	return d
}

// define is the end of a portable load.
func (l *loader) define(roots []*file) ([]Definition, Diagnostics) {
	if l.full {
		return nil, l.result(tree.Pos{})
	}
	jobs, all, _ := l.gather(roots)
	l.readAlertSections(all)
	if l.sources.Alerts != nil {
		*l.sources.Alerts = l.describeAlerts(all)
	}
	l.jobs.read(jobs)
	if l.ErrorCount() > 0 {
		return nil, l.result(tree.Pos{})
	}
	list := make([]Definition, len(jobs))
	for i, r := range jobs {
		list[i] = r.definition()
	}
	return list, l.result(tree.Pos{})
}

// definition lists the keys of a job that was built.
func (r rawJob) definition() Definition {
	d := Definition{Job: r.job}
	if name := r.own.Get("name"); name.Src != nil {
		d.Origin = Origin{File: name.Src.Name, Line: int(name.Line)}
	}
	all := r.settings(nil)
	for _, k := range jobKeys.keys {
		d.addKey(k, all.Get(k.name))
	}
	for _, f := range r.job.Files.All() {
		d.Settings = append(d.Settings, Setting{Key: FileKeyPrefix + f.Name, Text: sizeText(len(f.Content)), meaning: f.Sum})
	}
	if r.retain > 0 {
		d.add("retainRuns", strconv.Itoa(r.retain), false)
	}
	return d
}

// addKey adds a key of the job. Some are compared by their effect, which depends on other files too.
func (d *Definition) addKey(k *field, n *tree.Node) {
	if n == nil {
		return
	}
	_, dates, _ := strings.Cut(d.Job.Schedule.Canonical(), " except ")
	switch k.name {
	case "name":
	case "schedule":
		d.Settings = append(d.Settings, Setting{Key: k.name, Text: d.Job.ScheduleText, meaning: d.Job.Schedule.OnWorkingDays("").Canonical()})
	case "except":
		d.Settings = append(d.Settings, Setting{Key: k.name, Text: listText(texts(n.OneOrMany())), meaning: dates})
	case "splay":
		if d.Job.Splay > 0 { // one from defaults does not apply to all jobs
			walk(k.name, k, n, d.addValue)
		}
	case "parameters":
		walk(k.name, k, n, hiding(secretDefaults(d.Job), d.addValue))
	case "after", "nodes":
		d.add(k.name, listText(slices.Sorted(slices.Values(texts(n.Items)))), false)
	case "uses":
		for _, limit := range d.Job.Uses {
			text := "1 of " + strconv.Itoa(limit.Slots)
			if limit.PerNode {
				text += " on each node"
			}
			d.add("uses."+limit.Name, text, false)
		}
	default:
		walk(k.name, k, n, d.addValue)
	}
}

// addValue is the visitor of walk. It adds a scalar, or a list of them.
func (d *Definition) addValue(path string, f *field, n *tree.Node) (descend bool) {
	switch {
	case n == nil:
	case n.Kind == tree.Scalar:
		if text := normalText(f, n.Text); f.fallback == nil || f.explicit || d.overridesImplied(path) || text != normalText(f, *f.fallback) {
			d.add(path, text, f.sensitive)
		}
	case n.Kind == tree.List && !f.pairs && !slices.ContainsFunc(n.Items, func(item *tree.Node) bool { return item.Kind != tree.Scalar }):
		d.add(path, listText(texts(n.Items)), f.sensitive || f.listElem().sensitive)
	default:
		return true
	}
	return false
}

// overridesImplied reports whether the job would get a value other than the plain default if it omitted a key.
func (d *Definition) overridesImplied(path string) bool {
	j := d.Job
	return path == "captureStdout" && j.FailsWhen.ProducesStdout || path == "onFailure.retry.maximumDelay" && j.Retry.InitialDelay > j.Retry.MaximumDelay
}

func (d *Definition) add(key, text string, hidden bool) {
	s := Setting{Key: key, Text: text}
	if hidden {
		s.Text = diag.Masked
	} else {
		s.Text = sensitive.WithoutLogin(text)
	}
	if s.Secret = hidden || s.Text != text; s.Secret {
		s.meaning = d.Job.Name + "\x00" + key + "\x00" + text // equal secrets must not have equal sums
	}
	d.Settings = append(d.Settings, s)
}

// normalText returns one spelling for equal booleans, numbers and durations.
func normalText(f *field, text string) string {
	if on, ok := parseBool(text); ok && f.kind == boolKind {
		return strconv.FormatBool(on)
	}
	if x, ok := parseFloat(text); ok && (f.kind == intKind || f.kind == floatKind) {
		return strconv.FormatFloat(x, 'f', -1, 64)
	}
	if x, ok := parseSeconds(text); ok && f.kind == durationKind && x >= 0 && x < forever.Seconds() {
		return timetext.FormatDuration(seconds(x))
	}
	return text
}

// listText writes a list in one line. Entries are quoted where that is needed to tell them apart.
func listText(items []string) string {
	for i, item := range items {
		if item == "" || strings.ContainsAny(item, ", \"") {
			items[i] = strconv.Quote(item)
		}
	}
	return "[" + strings.Join(items, ", ") + "]"
}
