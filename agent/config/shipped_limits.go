package config

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lists"
)

// sizedFile is a file that counts towards the limits MaxBundleSize and MaxBundleFiles.
type sizedFile struct {
	shippedName
	size int64
}

// fileTotal adds up files.
type fileTotal struct {
	count   int
	bytes   int64
	largest sizedFile
}

// with returns the total after adding some files.
func (t fileTotal) with(files ...sizedFile) fileTotal {
	for _, f := range files {
		t.count++
		t.bytes += f.size
		if f.size >= t.largest.size {
			t.largest = f
		}
	}
	return t
}

// share returns the fraction of MaxBundleSize or of MaxBundleFiles that the files use, whichever is larger.
func (t fileTotal) share() float64 {
	return max(float64(t.bytes)/MaxBundleSize, float64(t.count)/MaxBundleFiles)
}

// check returns an ErrBundleSize if the total exceeds a limit.
func (t fileTotal) check() error {
	switch {
	case t.bytes > MaxBundleSize:
		return limitError(fmt.Sprintf("the files add up to %s, and the limit is %s; the largest is %s with %s",
			mebibytes(t.bytes), mebibytes(MaxBundleSize), diag.Quote(t.largest.name), mebibytes(t.largest.size)))
	case t.count > MaxBundleFiles:
		return limitError(fmt.Sprintf("that makes %d files in all, and the limit is %d", t.count, MaxBundleFiles))
	}
	return nil
}

// limitError is an ErrBundleSize with the details.
type limitError string

func (e limitError) Error() string        { return string(e) }
func (e limitError) Is(target error) bool { return target == ErrBundleSize }

// mebibytes rounds up, so that a size above a limit never looks equal to the limit.
func mebibytes(size int64) string {
	tenths := math.Ceil(float64(size) * 10 / (1 << 20))
	return strconv.FormatFloat(tenths/10, 'f', -1, 64) + " MiB"
}

// demand is what one path or pattern adds to the host's files.
type demand struct {
	item  shippedItem
	files []sizedFile
	share float64 // see fileTotal.share
}

// enforceLimits decides which paths and patterns of the host's jobs are refused, before any of their files is read.
// The smallest are admitted first, so that a large file stops only the jobs that name it, wherever they are defined.
func (s *shipper) enforceLimits(jobs []rawJob) {
	if s.disk.replay {
		return
	}
	demands := s.demands(jobs)
	var all []sizedFile
	for _, d := range demands {
		all = append(all, d.files...)
	}
	err := fileTotal{}.with(lists.Distinct(all)...).check()
	if err == nil {
		return
	}

	slices.SortStableFunc(demands, func(a, b demand) int { return cmp.Compare(a.share, b.share) })
	s.refused = map[shippedItem]error{}
	var total fileTotal
	admitted := map[sizedFile]bool{}
	for _, d := range demands {
		further := slices.DeleteFunc(d.files, func(f sizedFile) bool { return admitted[f] })
		next := total.with(further...)
		if next.check() != nil {
			s.refused[d.item] = err
			continue
		}
		total = next
		for _, f := range further {
			admitted[f] = true
		}
	}
}

// demands returns one demand for each distinct path and pattern of the host's jobs.
func (s *shipper) demands(jobs []rawJob) (all []demand) {
	seen := map[shippedItem]bool{}
	for _, r := range jobs {
		job := r.own.Src
		if job == nil || bundleOf(job) != nil { // A Bundle has its own limits.
			continue
		}
		for _, n := range r.shippedPaths() {
			item := itemOf(job, n)
			if !seen[item] {
				seen[item] = true
				files := s.sizes(job, n)
				all = append(all, demand{item, files, fileTotal{}.with(files...).share()})
			}
		}
	}
	return all
}

// shippedPaths returns the paths and patterns in the job's keys files and script.
func (r *rawJob) shippedPaths() []*tree.Node {
	paths := pathsIn(cmp.Or(r.own.Get("files"), r.defaults.Get("files")))
	script := r.own.Get("script")
	if len(script.Elements()) > 0 {
		script = script.Items[0]
	}
	if script.Is(tree.Scalar) {
		paths = append(paths, script)
	}
	return paths
}

// sizes returns the host's files that a path or pattern refers to. It ignores errors, which are reported when the files are read.
func (s *shipper) sizes(job *tree.Source, item *tree.Node) (files []sizedFile) {
	if _, err := nameOf(job, item); err != nil {
		return nil
	}
	paths := []string{item.Text}
	if isPattern(item.Text) {
		paths, _ = s.expanded(job, item)
	}
	for _, text := range paths {
		name, err := nameOf(job, withText(item, text))
		if err != nil {
			continue
		}
		path := filepath.Join(infoOf(job).root, filepath.FromSlash(name))
		s.disk.watch(path)
		if info, err := s.disk.stat(path); err == nil && !info.IsDir() {
			files = append(files, sizedFile{shippedName{root: infoOf(job).root, name: name}, info.Size()})
		}
	}
	return files
}
