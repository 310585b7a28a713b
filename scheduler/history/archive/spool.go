package archive

import (
	"bufio"
	"cmp"
	"encoding/json"
	"os"
	"slices"

	"github.com/yacron2/yacron2/scheduler/history"
)

// spool holds the records of a snapshot in a temporary file, so that a restore can process them in time order. The
// snapshot itself lists them in the order of their arrival.
type spool struct {
	file    *os.File
	buffer  *bufio.Writer
	size    int64
	limit   int64 // the maximum of size
	entries []spooled
}

// spooled locates a record in a spool.
type spooled struct {
	time      uint64 // see nanos
	offset    int64
	length    int
	shortened bool // withinLimits has cut one of its texts
}

// cost is costOf for the record.
func (e spooled) cost() int64 { return costPerByte * int64(e.length) }

func newSpool(dir string) (*spool, error) {
	file, err := os.CreateTemp(dir, "snapshot-*")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(file.Name()) // Unlink the file now, so that a crash leaves nothing behind. This fails on Windows.
	return &spool{file: file, buffer: bufio.NewWriter(file), limit: diskOf(dir).spare()}, nil
}

func (s *spool) close() {
	_ = s.file.Close()
	_ = os.Remove(s.file.Name())
}

// add appends records, as withinLimits returns them. The error may be ErrDiskFull.
func (s *spool) add(records []history.Record) error {
	for _, whole := range records {
		record := withinLimits(whole)
		data, err := json.Marshal(record)
		if err != nil {
			continue // The record has an invalid time, which the archive could not store either.
		}
		entry := spooled{time: nanos(record.Time()), offset: s.size, length: len(data), shortened: textsDiffer(whole, record)}
		s.size += int64(len(data))
		if s.size > s.limit {
			return ErrDiskFull
		}
		s.buffer.Write(data)
		s.entries = append(s.entries, entry)
	}
	return s.buffer.Flush()
}

// newestFirst sorts the entries, and returns them.
func (s *spool) newestFirst() []spooled {
	slices.SortFunc(s.entries, func(a, b spooled) int {
		return cmp.Or(cmp.Compare(b.time, a.time), cmp.Compare(b.offset, a.offset))
	})
	return s.entries
}

func (s *spool) read(e spooled) (record history.Record, err error) {
	data := make([]byte, e.length)
	if _, err := s.file.ReadAt(data, e.offset); err != nil {
		return record, err
	}
	err = json.Unmarshal(data, &record)
	return record, err
}
