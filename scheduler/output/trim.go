package output

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Daily files and the files of runs in progress keep growing, so retention cannot wait until a whole file is old
// enough to be removed. The functions below remove the oldest blocks of these files instead.

// Expire removes output that was printed before the given time from runs in progress and from daily files.
func (s *Store) Expire(before time.Time) (err error) {
	for _, w := range s.writers() {
		if startOf(w.id).Before(before) {
			err = errors.Join(err, w.trim(printedBefore(before)))
		}
	}
	days, _ := fs.Glob(os.DirFS(s.cfg.Dir), "*/????-??-??*"+suffixOther) // the pattern is valid
	for _, name := range days {
		date, _, _ := strings.Cut(filepath.Base(name), ".")
		if date <= before.UTC().Format(time.DateOnly) {
			err = errors.Join(err, s.trimDay(filepath.Join(s.cfg.Dir, name), printedBefore(before)))
		}
	}
	return err
}

// Shrink frees about excess bytes on disk. It removes the oldest output of the largest runs in progress.
func (s *Store) Shrink(excess int64) (err error) {
	sizes := make(map[*Writer]int64)
	for _, w := range s.writers() {
		first, _ := usage(w.paths().part(0))
		rest, _ := usage(w.paths().file(suffixParts))
		sizes[w] = first + rest
	}
	keep := fairShare(slices.Sorted(maps.Values(sizes)), excess)
	for w, size := range sizes {
		if size > keep {
			err = errors.Join(err, w.trim(firstBytes(size-keep)))
		}
	}
	return err
}

// fairShare returns a size limit such that cutting all larger sizes down to the limit frees excess bytes. sizes must
// be in ascending order.
func fairShare(sizes []int64, excess int64) int64 {
	var sum int64
	for i, size := range slices.Backward(sizes) {
		sum += size
		share := (sum - excess) / int64(len(sizes)-i)
		if i == 0 || share >= sizes[i-1] {
			return max(share, 0)
		}
	}
	return 0
}

// writers returns the Writers of the runs in progress that have printed something.
func (s *Store) writers() []*Writer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.active))
}

// selector reports whether a block should be removed. It is called for each block, oldest first, until it returns
// false.
type selector func(file io.ReaderAt, h header) bool

// printedBefore selects damaged blocks, and blocks whose last line is older than limit.
func printedBefore(limit time.Time) selector {
	var d decoder
	return func(file io.ReaderAt, h header) bool {
		b, err := d.decode(file, h)
		return err != nil || len(b.spans) == 0 || b.spans[len(b.spans)-1].at < limit.UnixMilli()
	}
}

// firstBytes selects blocks until their total size is at least n bytes.
func firstBytes(n int64) selector {
	return func(_ io.ReaderAt, h header) bool {
		selected := n > 0
		n -= h.size
		return selected
	}
}

// trim removes the oldest blocks of a run, unless it has ended.
func (w *Writer) trim(selects selector) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return nil
	}
	for i := range w.parts {
		p := &w.parts[i]
		path, temp := w.paths().part(p.number), w.paths().file(suffixTemp)
		var removed prefix
		err := w.store.disk.Do(func() (err error) {
			removed, err = w.store.trimFile(path, temp, selects)
			return err
		})
		if err != nil {
			return err
		}
		p.text -= removed.text
		p.blocks -= removed.blocks
		w.text -= removed.text
		if p.blocks > 0 {
			break
		}
	}
	for len(w.parts) > 2 && w.parts[1].text == 0 {
		w.parts = slices.Delete(w.parts, 1, 2)
	}
	return nil
}

// trimDay removes the oldest blocks from a daily file.
func (s *Store) trimDay(path string, selects selector) error {
	s.replacing.Lock()
	defer s.replacing.Unlock()
	_, err := s.trimFile(path, path+suffixTemp, selects)
	return err
}

// prefix describes the first blocks of a file.
type prefix struct {
	size, text int64 // bytes in the file, and before compression
	blocks     int64
}

// trimFile replaces a file with a copy that omits the selected blocks, or removes the file if no blocks remain. The
// caller must prevent concurrent appends.
func (s *Store) trimFile(path, temp string, selects selector) (prefix, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return prefix{}, nil
	} else if err != nil {
		return prefix{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return prefix{}, err
	}
	removed := selectPrefix(f, info.Size(), selects)
	if removed.size == 0 {
		return removed, nil
	}
	left := info.Size() - removed.size
	if left <= 0 {
		f.Close() // Windows cannot remove or replace an open file
		return removed, s.remove(path)
	}
	defer os.Remove(temp)
	if err := writeCopy(temp, io.NewSectionReader(f, removed.size, left), info.ModTime()); err != nil {
		return prefix{}, err
	}
	f.Close()
	if err := os.Rename(temp, path); err != nil {
		return prefix{}, err
	}
	s.size.Add(onDisk(left) - onDisk(info.Size()))
	return removed, nil
}

// selectPrefix measures the part of a file before the first block that is not selected.
func selectPrefix(file io.ReaderAt, size int64, selects selector) (p prefix) {
	for p.size < size {
		h, _, ok := readAnyHeader(file, p.size)
		if !ok {
			p.size++ // after damage, the next block can begin anywhere
			continue
		}
		if !selects(file, h) {
			break
		}
		p.size += h.size
		p.text += h.text
		p.blocks++
	}
	return p
}

// writeCopy creates a file with the original's modification time, because pruning depends on that time.
func writeCopy(path string, content io.Reader, written time.Time) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close(), os.Chtimes(path, written, written))
}
