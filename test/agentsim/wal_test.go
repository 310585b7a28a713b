package agentsim

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"testing/synctest"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/testutil"
)

// wal is the write-ahead log of a machine's history. It remembers what a power failure would lose.
type wal struct {
	history.WALFile
	mu       sync.Mutex
	unsynced map[int64]int // the lengths of the writes, by offset
}

// WrapWAL implements agent.Machine.
func (m *machine) WrapWAL(file history.WALFile) history.WALFile {
	m.wal = &wal{WALFile: file, unsynced: make(map[int64]int)}
	return m.wal
}

func (l *wal) WriteAt(data []byte, at int64) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unsynced[at] = len(data)
	return l.WALFile.WriteAt(data, at)
}

func (l *wal) Sync() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.unsynced)
	return nil
}

// losePower is like crash, and also erases the entries of the history's log that were not synced. For states.db, see cachedLog.
func (n *node) losePower() {
	synctest.Wait()
	var unsynced map[int64]int
	if m := n.running; m != nil && m.wal != nil {
		unsynced = maps.Clone(m.wal.unsynced)
	}
	n.crash(false)
	for at, length := range unsynced {
		file, err := os.OpenFile(filepath.Join(n.dataDir(), "history.db.wal"), os.O_WRONLY, 0)
		testutil.Must(n.t, err)
		_, err = file.WriteAt(bytes.Repeat([]byte("\n"), length), at)
		testutil.Must(n.t, errors.Join(err, file.Close()))
	}
}
