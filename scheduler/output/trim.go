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

// The file of a day and those of a run in progress keep growing, so they cannot wait to be removed as a whole.
// They lose their oldest blocks instead.

// Expire removes what was printed before a time from the runs in progress and from the files of days.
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

// Shrink frees about a number of bytes on disk. The runs in progress that take the most lose their oldest output.
func (s *Store) Shrink(excess int64) (err error) {
	sizes := make(map[*Writer]int64)
	for _, w := range s.writers() {
		first, _ := usage(w.place().part(0))
		rest, _ := usage(w.place().file(suffixParts))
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

// fairShare returns the size to which the largest of some ascending sizes must be cut to free excess bytes.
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

// writers returns those of the runs in progress that have printed something.
func (s *Store) writers() []*Writer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.active))
}

// selector reports whether a block is to be removed. It is called for the oldest blocks, until it returns false.
type selector func(file io.ReaderAt, h header) bool

// printedBefore selects the blocks whose last line is older than a time, and damaged ones.
func printedBefore(limit time.Time) selector {
	var d decoder
	return func(file io.ReaderAt, h header) bool {
		b, err := d.decode(file, h)
		return err != nil || len(b.spans) == 0 || b.spans[len(b.spans)-1].at < limit.UnixMilli()
	}
}

// firstBytes selects blocks until they have at least n bytes.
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
		path, temp := w.place().part(p.number), w.place().file(suffixTemp)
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

// trimDay removes the oldest blocks from the file of a day.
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

// trimFile replaces a file by a copy without the selected blocks, or removes it if none are left. Nothing may
// append to it meanwhile.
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

// selectPrefix returns what precedes the first block that is not selected.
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

// writeCopy creates a file with the time of the original, by which it is pruned.
func writeCopy(path string, content io.Reader, written time.Time) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close(), os.Chtimes(path, written, written))
}
