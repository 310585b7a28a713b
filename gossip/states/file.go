// Package states keeps a node's part of the gossip store on disk. Start with [Open], which locks the [File]
// and reads its [Content].
//
// The file is a log. Each write appends one record and syncs once. When the log has grown, or a write has failed,
// a new file with a single record replaces it. Numbers are big endian:
//
//	header    "yacron2 states 1", the length that is known to be synced (64 bits), CRC-32 of both
//	record    length (32 bits), CRC-32 of that and the rest, length of the JSON (32 bits), JSON, a register.Disk
//
// The JSON has the node's name and the names of its peers. It is left out if it has not changed.
//
// A crash can tear only the record that was being written, and no reply was sent for that. Each write
// therefore stores the previous file length in the header, and Close stores the final length. A missing or
// changed byte within that length means that the file is damaged. A damaged file is rejected, because a node
// must not vote with incomplete data.
package states

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/internal/boltfile"
)

// Name is the name of the file in a data directory.
const Name = "states.db"

const (
	lockName   = "states.lock"
	magic      = "yacron2 states 1"
	headerLen  = len(magic) + 8 + 4
	minGarbage = 4 << 20 // bytes by which the log may grow in any case
)

// Errors of Open.
var (
	// ErrLocked means that another process has the file open.
	ErrLocked = boltfile.ErrLocked
	// ErrDamaged means that the file is corrupt, or of a later version.
	ErrDamaged = boltfile.ErrDamaged
	// ErrForeign means that the file is that of another node.
	ErrForeign = errors.New("it belongs to another node")
)

// Content is what a file keeps.
type Content struct {
	register.Disk `json:"-"`
	Node          string            `json:"node"`
	Names         map[string]string `json:"names"` // of the peers, by configured host
}

// Log is the open file to which a File appends its records.
type Log interface {
	io.WriterAt
	Sync() error
}

// File is an open and locked file. It is not safe for concurrent use.
type File struct {
	// WrapLog lets a simulation intercept the writes and the sync of each record. It may be nil.
	WrapLog func(Log) Log

	path  string
	lock  *boltfile.File
	log   *os.File // nil: the next write replaces the file
	size  int
	limit int // the size at which it is replaced
}

// Open locks and reads the file of a node in dir, which it creates if necessary. It waits up to lockWait for
// another process. Errors include the remedy, and leave the file unchanged.
func Open(dir, node string, lockWait time.Duration) (*File, Content, error) {
	f := &File{path: filepath.Join(dir, Name)}
	c, err := f.open(dir, node, lockWait)
	switch {
	case err == nil:
		return f, c, nil
	case errors.Is(err, ErrLocked):
		err = fmt.Errorf("%w (waited %v; %s)", err, lockWait, boltfile.LockedHint)
	}
	return nil, Content{}, errors.Join(explain(f.path, err), f.Close())
}

// Check returns why Open would refuse the content of the file in dir, or nil. Another process may have it open.
func Check(dir, node string) error {
	path := filepath.Join(dir, Name)
	if _, err := read(path, node); err != nil {
		return explain(path, err)
	}
	return nil
}

// explain adds the path and the remedy to an error.
func explain(path string, err error) error {
	switch {
	case errors.Is(err, ErrForeign):
		err = fmt.Errorf("%w (give each node its own data directory; if this node was renamed, move the file away)", err)
	case errors.Is(err, ErrDamaged):
		err = fmt.Errorf("%w (move the file away: the node then gets the states of the jobs from its peers)", err)
	}
	return fmt.Errorf("states file %s: %w", path, err)
}

func (f *File) open(dir, node string, lockWait time.Duration) (c Content, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return c, err
	}
	// The log is replaced now and then, so another file has the lock. bbolt can lock files on every system.
	lock := filepath.Join(dir, lockName)
	if _, err := os.Lstat(lock); err != nil {
		if err := boltfile.Create(lock); err != nil {
			return c, err
		}
	}
	f.lock, err = boltfile.Open(lock, 0, lockWait)
	if err != nil {
		return c, fmt.Errorf("%s: %w", lockName, err)
	}
	if err := retireOldVotes(dir); err != nil {
		return c, err
	}
	c, err = read(f.path, node)
	if err != nil {
		return c, err
	}
	// What was read may not be durable yet. If this fails, so does the first Write, and the node can still propose.
	_ = f.replace(c)
	return c, nil
}

// read returns the content of a node's file, which need not exist.
func read(path, node string) (Content, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Content{Node: node}, nil
	} else if err != nil {
		return Content{}, err
	}
	c, err := Parse(data)
	if err == nil && c.Node != node {
		err = fmt.Errorf("%w, %q", ErrForeign, c.Node)
	}
	return c, err
}

// Remove removes the file in dir, if there is one. It must not be open.
func Remove(dir string) error {
	err := os.Remove(filepath.Join(dir, Name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return boltfile.SyncDir(dir)
}

// Parse returns the content of a file, with the newest cell of each key. The error is ErrDamaged.
func Parse(data []byte) (c Content, err error) {
	if len(data) < headerLen {
		return c, fmt.Errorf("%w: it has only %d bytes", ErrDamaged, len(data))
	}
	synced := binary.BigEndian.Uint64(data[len(magic):])
	if !bytes.Equal(data[:headerLen], header(synced)) {
		return c, fmt.Errorf("%w: its header is corrupt or was written by a different version", ErrDamaged)
	}
	places, at := make(map[string]int), headerLen
	for {
		names, disk, n := record(data[at:])
		if n == 0 {
			break
		}
		d, err := register.DecodeDisk(disk)
		if len(names) > 0 {
			c.Names = nil
			err = errors.Join(err, json.Unmarshal(names, &c))
		}
		if err != nil {
			return Content{}, fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		c.Members, c.Age, at = d.Members, d.Age, at+n
		for _, cell := range d.Cells {
			if i, ok := places[cell.Key]; ok {
				c.Cells[i] = cell
			} else {
				places[cell.Key], c.Cells = len(c.Cells), append(c.Cells, cell)
			}
		}
	}
	if uint64(at) < synced {
		return Content{}, fmt.Errorf("%w: only %d of %d bytes are intact", ErrDamaged, at, synced)
	}
	return c, nil
}

func header[N int | uint64](synced N) []byte {
	b := binary.BigEndian.AppendUint64([]byte(magic), uint64(synced))
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

func checksum(record []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(record[:4]), crc32.IEEETable, record[8:])
}

// record returns the parts and the length of the first record in data; 0 if that is not intact.
func record(data []byte) (names, disk []byte, n int) {
	if len(data) < 12 {
		return nil, nil, 0
	}
	end, split := int64(binary.BigEndian.Uint32(data)), 12+int64(binary.BigEndian.Uint32(data[8:]))
	if split > end || end > int64(len(data)) || checksum(data[:end]) != binary.BigEndian.Uint32(data[4:]) {
		return nil, nil, 0
	}
	return data[12:split], data[split:end], int(end)
}

// encode returns the record of c. It has the names only if c.Node is set.
func encode(c Content) []byte {
	var names []byte
	if c.Node != "" {
		names, _ = json.Marshal(c) // only strings
	}
	return seal(c.Append(append(make([]byte, 12), names...)), len(names))
}

// seal fills in the first 12 bytes of a record.
func seal(b []byte, names int) []byte {
	binary.BigEndian.PutUint32(b, uint32(len(b)))    //nolint:gosec // the states are far below 4 GiB
	binary.BigEndian.PutUint32(b[8:], uint32(names)) //nolint:gosec // the names are a part of them
	binary.BigEndian.PutUint32(b[4:], checksum(b))
	return b
}

// NeedsAll reports whether the next Write must have the whole content. After a failed write or sync, the kernel may mark
// unwritten pages as clean, so a later sync proves nothing.
func (f *File) NeedsAll() bool { return f.log == nil || f.size > f.limit }

// Write returns when c is durable. If all is set, it replaces the file. Otherwise c has the cells that have changed,
// and Node and Names only if the names have.
func (f *File) Write(c Content, all bool) (err error) {
	if all {
		err = f.replace(c)
	} else {
		err = f.append(encode(c))
	}
	if err != nil {
		return fmt.Errorf("states file %s: %w", f.path, errors.Join(err, f.closeLog()))
	}
	return nil
}

func (f *File) append(record []byte) error {
	var log Log = f.log
	if f.WrapLog != nil {
		log = f.WrapLog(log)
	}
	if _, err := log.WriteAt(record, int64(f.size)); err != nil {
		return err
	}
	if _, err := log.WriteAt(header(f.size), 0); err != nil {
		return err
	}
	f.size += len(record)
	return log.Sync()
}

// replace closes the files before it renames them, as Windows requires.
func (f *File) replace(c Content) error {
	_ = f.closeLog() // its content is not needed
	temp, err := os.OpenFile(f.path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	record := encode(c)
	f.size = headerLen + len(record)
	f.limit = 2*f.size + minGarbage
	_, err = temp.Write(append(header(f.size), record...))
	if err = errors.Join(err, temp.Sync(), temp.Close()); err == nil {
		err = os.Rename(temp.Name(), f.path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(temp.Name()))
	}
	if err = boltfile.SyncDir(filepath.Dir(f.path)); err == nil {
		f.log, err = os.OpenFile(f.path, os.O_WRONLY, 0)
	}
	return err
}

func (f *File) closeLog() (err error) {
	if f.log != nil {
		err, f.log = f.log.Close(), nil
	}
	return err
}

// Close closes and unlocks the file, which must not be used afterwards.
func (f *File) Close() (err error) {
	if f.log != nil {
		err = errors.Join(f.append(nil), f.closeLog())
	}
	if f.lock != nil {
		err, f.lock = errors.Join(err, f.lock.Close()), nil
	}
	return err
}
