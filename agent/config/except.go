package config

import (
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Bounds of `except` in a whole configuration. Equal lists count once.
const (
	maxExceptEntries = 10_000
	maxExceptFiles   = 100
)

// exceptions holds what was read for the key `except`, which many jobs share.
type exceptions struct {
	*collector
	disk    *disk
	year    int // the current one
	byNode  map[*tree.Node]exceptValue
	byText  map[string]exceptValue
	files   map[string]exceptFile
	entries int
}

// exceptValue is what one value of `except` stands for.
type exceptValue struct {
	dates    *schedule.Dates
	problems []fileProblem // of its files
	files    []DateFile    // without their jobs
}

// DateFile is a file of dates in the key `except`. A file is listed twice if both Local and other jobs use it.
type DateFile struct {
	Name  string // as written
	Last  time.Time
	Local bool // the jobs belong to this host
	Jobs  []string
}

// exceptFile is a file of dates.
type exceptFile struct {
	set     *schedule.DateSet
	problem *fileProblem // nil: it can be used
	last    time.Time    // zero if it has no dates
}

// except removes the job's excepted dates from its schedule.
func (b *jobBuilder) except() {
	n, s := b.all.Get("except"), b.job.Schedule
	if n == nil {
		return
	}
	value, known := b.excepted.byNode[n]
	if !known {
		value = b.excepted.dates(n)
		b.excepted.byNode[n] = value
	}
	for _, problem := range value.problems {
		b.unusableFile(problem, s != nil && s.Timed())
	}
	switch own := b.own.Get("except") != nil; {
	case value.dates == nil:
	case own && len(b.job.After) > 0:
		b.Warn(n.Pos, "except", "except has no effect on a job with after, because that job has no schedule of its own", "set except for the first job of the chain")
	case s == nil:
	case own && s.Reboot():
		b.Warn(n.Pos, "except", "except has no effect on a job that runs @reboot", "remove it")
	case own && s.Manual():
		b.Warn(n.Pos, "except", "except has no effect on a job that runs only on request", "remove it")
	default:
		b.job.Schedule = s.Except(value.dates)
		b.useDateFiles(value.files)
		b.noteDroppedMonth(n)
		if b.job.Schedule.NeverFires(b.host.now, b.job.Location) && !s.NeverFires(b.host.now, b.job.Location) {
			b.Warn(n.Pos, "except", "except excludes all future firings", "")
		}
	}
}

// useDateFiles adds the job to Config.DateFiles.
func (b *jobBuilder) useDateFiles(files []DateFile) {
	if !b.job.Enabled || !b.job.Schedule.Timed() || b.job.IsStep() {
		return
	}
	for _, f := range files {
		f.Local = b.all.Str("clusterPolicy") == jobspec.PolicyLocal
		i := slices.IndexFunc(b.cfg.DateFiles, func(known DateFile) bool {
			return known.Name == f.Name && known.Local == f.Local && known.Last.Equal(f.Last)
		})
		if i < 0 {
			i, b.cfg.DateFiles = len(b.cfg.DateFiles), append(b.cfg.DateFiles, f)
		}
		b.cfg.DateFiles[i].Jobs = append(b.cfg.DateFiles[i].Jobs, b.job.Name)
	}
}

// dates reads the dates and files of one value. An entry with a letter names a file.
func (x *exceptions) dates(n *tree.Node) exceptValue {
	dir := filepath.Dir(n.Src.Name)
	key := strings.Join(append(texts(n.OneOrMany()), dir), "\x00")
	if value, known := x.byText[key]; known || x.entries > maxExceptEntries {
		return value
	}
	if x.entries += len(n.OneOrMany()); x.entries > maxExceptEntries {
		x.Fail(n.Pos, "except", "all except lists together have more than "+strconv.Itoa(maxExceptEntries)+" entries", "use ranges, or move the dates to a file")
		return exceptValue{}
	}
	var set schedule.DateSet
	var problems []fileProblem
	var files []DateFile
	add := func(item *tree.Node, path string) {
		f := x.file(item, path)
		set.Merge(f.set)
		if !f.last.IsZero() {
			files = append(files, DateFile{Name: item.Text, Last: f.last})
		}
		if f.problem != nil {
			problems = append(problems, *f.problem)
		}
	}
	for _, item := range n.OneOrMany() {
		switch {
		case item.Bad || item.Kind != tree.Scalar:
		case bundleOf(n.Src) != nil && (filepath.IsAbs(item.Text) || strings.ContainsFunc(item.Text, unicode.IsLetter)):
			if name := within(x.collector, item, "except"); name != "" {
				add(item, name)
			}
		case filepath.IsAbs(item.Text):
			add(item, filepath.Clean(item.Text))
		case strings.ContainsFunc(item.Text, unicode.IsLetter):
			add(item, filepath.Join(dir, item.Text))
		default:
			if bad, ok := errors.AsType[*schedule.DateError](set.Add(item.Text)); ok {
				x.Fail(item.Pos, "except", "except: "+bad.Reason, bad.Hint)
			}
		}
	}
	x.byText[key] = exceptValue{set.Dates(), problems, files}
	return x.byText[key]
}

// file reads a file of dates once. n is the value that names it. In a Bundle, path is its name there.
func (x *exceptions) file(n *tree.Node, path string) exceptFile {
	read := func() ([]byte, error) {
		x.disk.watch(path)
		x.disk.warnIfWritable(path)
		return x.disk.content(path, readJobFile, schedule.MaxDateFile)
	}
	if b, name := bundleOf(n.Src), path; b != nil {
		path, read = b.shown(name), func() ([]byte, error) { return b.read(name, schedule.MaxDateFile) }
	}
	if f, known := x.files[path]; known {
		return f
	}
	set := &schedule.DateSet{}
	if len(x.files) == maxExceptFiles {
		x.Fail(n.Pos, "except", "the configuration uses more than "+strconv.Itoa(maxExceptFiles)+" except files", "share files between jobs")
		return exceptFile{set: set}
	}
	problem := x.addFile(set, n, path, read)
	x.files[path] = exceptFile{set, problem, set.Last()}
	return x.files[path]
}

// addFile adds the dates of a file to a set. It returns nil if the file can be used.
func (x *exceptions) addFile(set *schedule.DateSet, n *tree.Node, path string, read func() ([]byte, error)) *fileProblem {
	text, err := read()
	if err != nil {
		return &fileProblem{n.Pos, "except", "cannot read the except file " + diag.Quote(sensitive.WithoutLogin(n.Text)) + ": " + reason(err),
			"write a date such as 2030-12-25, or the path of a local file, relative to this file's directory"}
	}
	at := tree.InFile(path) // without its text: the path may lead to a secret by mistake
	warnings, err := set.AddFile(string(tree.UnixLines(readfile.UTF8(text))))
	for _, w := range warnings {
		at.Line = int32(w.Line)
		x.Warn(at, "except", "except: "+w.Reason, w.Hint)
	}
	if bad, ok := errors.AsType[*schedule.DateError](err); ok {
		at.Line = int32(bad.Line)
		return &fileProblem{at, "except", "except: " + bad.Reason, bad.Hint}
	}
	if last := set.Last(); last.IsZero() {
		x.Warn(n.Pos, "except", "the except file "+diag.Quote(n.Text)+" has no dates", "")
	} else if last.Year() < x.year {
		x.Warn(n.Pos, "except", "the last date in the except file "+diag.Quote(n.Text)+" is "+last.Format(time.DateOnly), "add the dates of this year")
	}
	return nil
}
