package config

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
)

var (
	errIsDirectory = errors.New("it is a directory")
	errLinkLeaves  = errors.New("it is a symbolic link whose target is outside the configuration directory")
)

// shipper reads the files that jobs name in script and files. Each file is read once, however many jobs name it.
type shipper struct {
	*fileReader
	before map[string]largeFile // the large files of the configuration that is in effect
	large  map[string]largeFile // by absolute path

	read    memo[shippedName, *jobfiles.File]
	items   memo[shippedItem, []*jobfiles.File]
	matches memo[shippedItem, []string]
	secrets memo[*jobfiles.File, bool]
	refused map[shippedItem]error // see enforceLimits
}

// largeFile is a file of the host that a reload reads again only if its version has changed.
type largeFile struct {
	version readfile.Version
	file    *jobfiles.File
}

// shippedName identifies a file in a configuration directory.
type shippedName struct {
	bundle     *Bundle // nil for a file of the host
	root, name string
}

// shippedItem identifies a path or pattern in the key script or files, which many jobs can have.
type shippedItem struct {
	in         *tree.Source
	root, text string
}

// itemOf identifies a path or pattern. job is the file that defines the job.
func itemOf(job *tree.Source, n *tree.Node) shippedItem {
	return shippedItem{n.Src, infoOf(job).root, n.Text}
}

// Error makes a fileProblem an error, so that the functions that read files can return it.
func (p *fileProblem) Error() string { return p.message }

// named returns the file that a value refers to. job is the file that defines the job. The error is a *fileProblem.
func (s *shipper) named(job *tree.Source, n *tree.Node, key string) (*jobfiles.File, error) {
	if err := s.refused[itemOf(job, n)]; err != nil {
		return nil, problemWith(n, key, err)
	}
	f, err := s.file(job, n)
	if err != nil {
		return nil, problemWith(n, key, err)
	}
	return f, nil
}

// listed returns the files that a list of paths and patterns refers to. The error is a *fileProblem.
func (s *shipper) listed(job *tree.Source, list *tree.Node) ([]*jobfiles.File, error) {
	var all []*jobfiles.File
	for _, item := range pathsIn(list) {
		files, err := s.ofItem(job, item)
		if first, failed := errors.AsType[*fileProblem](err); failed {
			problem := *first // It may have the position of a different job's item.
			problem.at = item.Pos
			return nil, &problem
		}
		all = append(all, files...)
	}
	return all, nil
}

// pathsIn returns the well-formed items of the key files. list may be nil.
func pathsIn(list *tree.Node) []*tree.Node {
	return slices.DeleteFunc(slices.Clone(list.Elements()), func(item *tree.Node) bool { return item.Bad || item.Kind != tree.Scalar })
}

// ofItem returns the files that a path or pattern names. It caches the result of the method matching, because many jobs can
// name the same files.
func (s *shipper) ofItem(job *tree.Source, item *tree.Node) ([]*jobfiles.File, error) {
	return s.items.get(itemOf(job, item), func(shippedItem) ([]*jobfiles.File, error) {
		return s.matching(job, item)
	})
}

// expanded returns the paths that a pattern matches. It lists the directories only once.
func (s *shipper) expanded(job *tree.Source, pattern *tree.Node) ([]string, error) {
	return s.matches.get(itemOf(job, pattern), func(shippedItem) ([]string, error) {
		return s.expand(pattern, isHidden)
	})
}

// matching returns the files of one path or pattern.
func (s *shipper) matching(job *tree.Source, item *tree.Node) (files []*jobfiles.File, err error) {
	if _, err := nameOf(job, item); err != nil || !isPattern(item.Text) {
		f, err := s.named(job, item, "files")
		return []*jobfiles.File{f}, err
	}
	if err := s.refused[itemOf(job, item)]; err != nil {
		return nil, problemWith(item, "files", err)
	}
	matches, err := s.expanded(job, item)
	if err != nil {
		problem := &fileProblem{at: item.Pos, key: "files", message: diag.Quote(item.Text) + ": " + err.Error()}
		if strings.Contains(item.Text, "**") {
			problem.hint = "use one * for each directory level, as in [lib/*.py, lib/*/*.py]"
		}
		return nil, problem
	}
	for _, match := range matches {
		n := withText(item, match)
		switch f, err := s.file(job, n); {
		case errors.Is(err, errIsDirectory), errors.Is(err, fs.ErrNotExist): // Among files in memory, a directory gives ErrNotExist.
		case err != nil:
			return nil, problemWith(n, "files", err)
		default:
			files = append(files, f)
		}
	}
	if len(files) == 0 {
		return nil, &fileProblem{item.Pos, "files", "no file matches " + diag.Quote(item.Text),
			"the pattern is relative to this file's directory, and skips directories and hidden files"}
	}
	return files, nil
}

func isHidden(name string) bool { return strings.HasPrefix(name, ".") }

// problemWith explains why the file that a value names cannot be used.
func problemWith(n *tree.Node, key string, err error) *fileProblem {
	p := &fileProblem{at: n.Pos, key: key, message: "cannot use " + diag.Quote(sensitive.WithoutLogin(n.Text)) + ": " + reason(err)}
	writable, isWritable := errors.AsType[writableError](err)
	switch {
	case isWritable:
		p.hint = writable.hint()
	case errors.Is(err, errOutside), errors.Is(err, errLinkLeaves):
		p.hint = "move the file there, and write its relative path with /"
	case errors.Is(err, ErrBundleSize):
		p.hint = "the limit is for the files of all jobs together: install large or numerous files on the nodes in some other way"
	case errors.Is(err, errIsDirectory) && key == "files":
		p.hint = "name the files in it with a pattern, such as " + strings.TrimSuffix(n.Text, "/") + "/*"
	case errors.Is(err, fs.ErrNotExist) && key == "script" && strings.ContainsAny(n.Text, " \n"):
		p.hint = "script names a file: write its arguments as a list, such as [export.sh, --full], or put a command line into command"
	case errors.Is(err, fs.ErrNotExist):
		p.hint = "the path is relative to this file's directory"
	}
	return p
}

// file reads the file that a value refers to.
func (s *shipper) file(job *tree.Source, n *tree.Node) (*jobfiles.File, error) {
	name, err := nameOf(job, n)
	if err != nil {
		return nil, err
	}
	return s.read.get(shippedName{bundleOf(job), infoOf(job).root, name}, func(shippedName) (*jobfiles.File, error) {
		if bundleOf(job) == nil {
			return s.hostFile(infoOf(job).root, name)
		}
		text, err := bundleOf(job).read(name, MaxBundleSize)
		return jobfiles.NewFile(name, text), err
	})
}

// hostFile reads a file below a configuration directory of the host.
func (s *shipper) hostFile(root, name string) (*jobfiles.File, error) {
	path := filepath.Join(root, filepath.FromSlash(name))
	if s.disk.replay {
		text, err := s.disk.content(path, nil, 0)
		return jobfiles.NewFile(name, text), err
	}
	s.disk.watch(path)
	info, err := s.disk.stat(path)
	if err == nil {
		err = s.admit(root, path, info)
	}
	if err != nil {
		return nil, err
	}

	version, isLarge := readfile.VersionOfLarge(s.disk.locate(path), info)
	known := s.before[path]
	if !isLarge || known.version != version || known.file.Name != name {
		// This is readJobFile without its check of the permissions, which admit has made.
		text, err := readfile.RegularWith(safefile.OpenReadable, s.disk.locate(path), MaxBundleSize)
		if err != nil {
			return nil, err
		}
		known = largeFile{version, jobfiles.NewFile(name, text)}
	}
	if isLarge {
		s.large[path] = known
	}
	s.disk.texts[path] = known.file.Content
	return known.file, nil
}

// admit checks a file of the host before it is read.
func (s *shipper) admit(root, path string, info fs.FileInfo) error {
	if info.IsDir() {
		return errIsDirectory
	}
	if s.disk.locate(path) == path && !s.disk.staysWithin(root, path) {
		return errLinkLeaves
	}
	if err := s.checkWritable(path); err != nil {
		return err
	}
	s.disk.warnIfWritable(path)
	return nil
}

// staysWithin reports whether a path is still below a directory after all links are followed.
func (d *disk) staysWithin(dir, path string) bool {
	dir, dirErr := d.links.ResolveDir(dir)
	path, pathErr := d.target(path)
	return dirErr == nil && pathErr == nil && isBelow(dir, path)
}
