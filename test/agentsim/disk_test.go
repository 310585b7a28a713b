package agentsim

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing/synctest"

	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// pageCache remembers what a power failure would undo in the files of a machine.
type pageCache struct {
	dataDir string

	mu       sync.Mutex
	unsynced []overwritten
}

// overwritten is a part of a file before a write. The bytes beyond the end of the file are zero.
type overwritten struct {
	name string
	at   int64
	data []byte
}

// cachedFile is an open file in the dataDir, whose writes go through the pageCache.
type cachedFile struct {
	cache *pageCache
	name  string
	file  io.WriterAt
}

// WrapStates implements agent.Machine.
func (m *machine) WrapStates(file states.Log) states.Log {
	return cachedFile{m.cache, states.Name, file}
}

// WrapWAL implements agent.Machine.
func (m *machine) WrapWAL(file history.WALFile) history.WALFile {
	return struct {
		cachedFile
		io.Closer
	}{cachedFile{m.cache, "history.db.wal", file}, file}
}

func (f cachedFile) WriteAt(data []byte, at int64) (int, error) {
	f.cache.mu.Lock()
	defer f.cache.mu.Unlock()
	reader, err := os.Open(filepath.Join(f.cache.dataDir, f.name))
	if err != nil {
		return 0, err
	}
	defer reader.Close()
	old := overwritten{f.name, at, make([]byte, len(data))}
	if _, err := reader.ReadAt(old.data, at); err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	f.cache.unsynced = append(f.cache.unsynced, old)
	return f.file.WriteAt(data, at)
}

func (f cachedFile) Sync() error {
	f.cache.mu.Lock()
	defer f.cache.mu.Unlock()
	f.cache.unsynced = slices.DeleteFunc(f.cache.unsynced, func(old overwritten) bool { return old.name == f.name })
	return nil
}

// losePower is like crash, and also undoes the writes to states.db and to the history's log that were not synced.
func (n *node) losePower() {
	synctest.Wait()
	var unsynced []overwritten
	if m := n.running; m != nil {
		unsynced = slices.Clone(m.cache.unsynced)
	}
	n.crash(false)
	for _, old := range slices.Backward(unsynced) {
		file, err := os.OpenFile(filepath.Join(n.dataDir(), old.name), os.O_WRONLY, 0)
		testutil.Must(n.t, err)
		_, err = file.WriteAt(old.data, old.at)
		testutil.Must(n.t, errors.Join(err, file.Close()))
	}
}
