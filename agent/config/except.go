package config

import (
	"errors"
	"path/filepath"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/yacron2/yacron2/internal/readfile"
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
	byNode  map[*node]*schedule.Dates
	byText  map[string]*schedule.Dates
	files   map[string]*schedule.DateSet
	entries int
}

// except removes the job's excepted dates from its schedule.
func (b *jobBuilder) except() {
	n, s := b.all.get("except"), b.job.Schedule
	if n == nil {
		return
	}
	dates, known := b.excepted.byNode[n]
	if !known {
		dates = b.excepted.dates(n)
		b.excepted.byNode[n] = dates
	}
	switch own := b.own.get("except") != nil; {
	case dates == nil:
	case own && len(b.job.After) > 0:
		b.warn(n.pos, "except", "except has no effect on a job with after", "set it for the first job of the chain")
	case s == nil:
	case own && s.Reboot():
		b.warn(n.pos, "except", "except has no effect on a job that runs @reboot", "remove it")
	case own && s.Manual():
		b.warn(n.pos, "except", "except has no effect on a job that runs only on request", "remove it")
	default:
		b.job.Schedule = s.Except(dates)
		if b.job.Schedule.NeverFires(b.host.now, b.job.Location) && !s.NeverFires(b.host.now, b.job.Location) {
			b.warn(n.pos, "except", "except excludes all future firings", "")
		}
	}
}

// dates reads the dates and files of one value. An entry with a letter names a file.
func (x *exceptions) dates(n *node) *schedule.Dates {
	dir := filepath.Dir(n.src.name)
	key := strings.Join(append(texts(n.oneOrMany()), dir), "\x00")
	if dates, known := x.byText[key]; known || x.entries > maxExceptEntries {
		return dates
	}
	if x.entries += len(n.oneOrMany()); x.entries > maxExceptEntries {
		x.fail(n.pos, "except", "all except lists together have more than "+strconv.Itoa(maxExceptEntries)+" entries", "use ranges, or move the dates to a file")
		return nil
	}
	var set schedule.DateSet
	for _, item := range n.oneOrMany() {
		switch {
		case item.bad || item.kind != scalar:
		case n.src.bundle != nil && (filepath.IsAbs(item.text) || strings.ContainsFunc(item.text, unicode.IsLetter)):
			if name := within(x.collector, item, "except"); name != "" {
				set.Merge(x.file(item, name))
			}
		case filepath.IsAbs(item.text):
			set.Merge(x.file(item, filepath.Clean(item.text)))
		case strings.ContainsFunc(item.text, unicode.IsLetter):
			set.Merge(x.file(item, filepath.Join(dir, item.text)))
		default:
			if bad, ok := errors.AsType[*schedule.DateError](set.Add(item.text)); ok {
				x.fail(item.pos, "except", "except: "+bad.Reason, bad.Hint)
			}
		}
	}
	x.byText[key] = set.Dates()
	return x.byText[key]
}

// file reads a file of dates once. n is the value that names it. In a Bundle, path is its name there.
func (x *exceptions) file(n *node, path string) *schedule.DateSet {
	read := func() ([]byte, error) {
		x.disk.watch(path)
		x.disk.warnIfWritable(path)
		return x.disk.content(path, readfile.Regular, schedule.MaxDateFile)
	}
	if b, name := n.src.bundle, path; b != nil {
		path, read = b.shown(name), func() ([]byte, error) { return b.read(name, schedule.MaxDateFile) }
	}
	if set, known := x.files[path]; known {
		return set
	}
	set := &schedule.DateSet{}
	if len(x.files) == maxExceptFiles {
		x.fail(n.pos, "except", "the configuration uses more than "+strconv.Itoa(maxExceptFiles)+" except files", "share files between jobs")
		return set
	}
	x.files[path] = set
	text, err := read()
	if err != nil {
		x.fail(n.pos, "except", "cannot read the except file "+quote(withoutLogin(n.text))+": "+reason(err),
			"write a date such as 2030-12-25, or the path of a local file, relative to this file's directory")
		return set
	}
	at := inFile(path) // without its text: the path may lead to a secret by mistake
	warnings, err := set.AddFile(string(unixLines(readfile.UTF8(text))))
	for _, w := range warnings {
		at.line = int32(w.Line)
		x.warn(at, "except", "except: "+w.Reason, w.Hint)
	}
	if bad, ok := errors.AsType[*schedule.DateError](err); ok {
		at.line = int32(bad.Line)
		x.fail(at, "except", "except: "+bad.Reason, bad.Hint)
	} else if last := set.Last(); last.IsZero() {
		x.warn(n.pos, "except", "the except file "+quote(n.text)+" has no dates", "")
	} else if last.Year() < x.year {
		x.warn(n.pos, "except", "the last date in the except file "+quote(n.text)+" is "+last.Format(time.DateOnly), "add the dates of this year")
	}
	return set
}
