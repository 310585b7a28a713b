package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"
)

// marksLimit bounds the file of marks, in bytes. Beyond it, a crash can lose what was started
// or ended in the last tenth of a second.
const marksLimit = 4 << 20

// marks is a file beside the database that holds the runs that were started or have ended since its last
// commit, one JSON object a line. A process keeps running when the agent is killed, so it must be
// recorded at once; without fsync that is cheap, and a crash of the machine ends the processes anyway.
// Only its goroutine writes.
type marks struct {
	file *os.File
	wake chan struct{}
	done chan struct{}

	mu     sync.Mutex // guards what follows
	queue  []*Run
	added  uint64 // lines that were ever queued
	clear  bool   // the file must be emptied before the queue is written
	closed bool
	// written is closed when the newest line is in the file or the database; nil before the first.
	written chan struct{}
	taken   bool // work has taken written, so the next line needs a new one
}

// marksPath returns where the marks of a history file are.
func marksPath(path string) string { return path + ".started" }

func openMarks(path string) (*marks, error) {
	file, err := os.OpenFile(marksPath(path), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	m := &marks{file: file, wake: make(chan struct{}, 1), done: make(chan struct{}), clear: true}
	notify(m.wake) // work begins once the database has what restore found
	return m, nil
}

// restore brings the database and memory up to date with the file, unless they have the record
// of a run. Damaged lines are ignored.
func (m *marks) restore(tx *bolt.Tx, memory *Memory) error {
	text, err := io.ReadAll(io.LimitReader(m.file, marksLimit))
	if err != nil {
		return err
	}
	started := tx.Bucket(bucketStarted)
	for line := range bytes.Lines(text) {
		var run Run
		if json.Unmarshal(line, &run) != nil || run.ID == "" ||
			slices.ContainsFunc(memory.runs.last(run.Job, memory.limits.RunsPerJob), func(k *record[Run]) bool { return k.value.ID == run.ID }) {
			continue
		}
		switch id := []byte(run.ID); {
		case run.Job == "": // see drop
			err = started.Delete(id)
		case run.Outcome != "":
			k := &record[Run]{number: memory.number(), value: run}
			memory.indexRun(k)
			err = errors.Join(started.Delete(id), putJSON(tx.Bucket(bucketRuns), numberKey(k.number), &k.value))
			if run.Unreported {
				err = errors.Join(err, putJSON(tx.Bucket(bucketUnreported), id, &k.value))
			}
		case run.Process != nil:
			err = putJSON(started, id, &run)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// drop marks the end of a run that leaves no record.
func (m *marks) drop(id string) { m.add(&Run{ID: id}) }

// add marks the start or the end of a run, which must not change any more.
func (m *marks) add(run *Run) {
	m.mu.Lock()
	m.queue = append(m.queue, run)
	m.added++
	if m.written == nil || m.taken {
		m.written, m.taken = make(chan struct{}), false
	}
	m.mu.Unlock()
	notify(m.wake)
}

// await waits until all lines are written, but at most a second, so that a disk that hangs does not
// stop replication.
func (m *marks) await() {
	m.mu.Lock()
	written := m.written
	m.mu.Unlock()
	if written == nil {
		return
	}
	select {
	case <-written:
	case <-m.done:
	case <-time.After(time.Second):
	}
}

// Batch is Memory.Batch, but returns only when the runs in it would survive a crash of this process.
// Otherwise the next agent could record a run as lost that other nodes know to have succeeded.
func (f *File) Batch(origin string, after uint64, limit int) Batch {
	defer f.writer.marks.await()
	return f.Memory.Batch(origin, after, limit)
}

// Newest is Memory.Newest, with the guarantee of Batch.
func (f *File) Newest(limit int) Batch {
	defer f.writer.marks.await()
	return f.Memory.Newest(limit)
}

// position is to be passed to committed.
func (m *marks) position() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.added
}

// committed empties the file if the database holds everything up to position and nothing
// was added since.
func (m *marks) committed(position uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if position == m.added && position > 0 {
		m.queue, m.clear, m.added = nil, true, 0
		notify(m.wake)
	}
}

// work writes until stop.
func (m *marks) work() {
	defer close(m.done)
	size := 0
	for range m.wake {
		m.mu.Lock()
		queue, empty, closed := m.queue, m.clear, m.closed
		var written chan struct{}
		if !m.taken {
			written = m.written
		}
		m.queue, m.clear, m.taken = nil, false, true
		m.mu.Unlock()
		if empty && m.file.Truncate(0) == nil {
			size = 0
		}
		var text []byte
		for _, run := range queue {
			if line, err := json.Marshal(run); err == nil {
				text = append(append(text, line...), '\n')
			}
		}
		if len(text) > 0 && size+len(text) <= marksLimit {
			// The database is written soon, and reports errors.
			if _, err := m.file.WriteAt(text, int64(size)); err == nil {
				size += len(text)
			} else {
				_ = m.file.Truncate(int64(size)) // or the next line would continue a partial one
			}
		}
		if written != nil {
			close(written)
		}
		if closed {
			return
		}
	}
}

// stop ends work and closes the file.
func (m *marks) stop() error {
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	notify(m.wake)
	<-m.done
	if err := m.file.Close(); !errors.Is(err, os.ErrClosed) {
		return err
	}
	return nil
}
