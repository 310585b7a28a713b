package agentsim

import (
	"bytes"

	"github.com/yacron2/yacron2/gossip/states"
)

// cachedLog keeps the writes to states.db in memory until they are synced, so a machine that fails loses the others.
type cachedLog struct {
	file     states.Log
	unsynced []cachedWrite
}

type cachedWrite struct {
	data []byte
	at   int64
}

// WrapStates implements agent.Machine.
func (*machine) WrapStates(file states.Log) states.Log { return &cachedLog{file: file} }

func (l *cachedLog) WriteAt(data []byte, at int64) (int, error) {
	l.unsynced = append(l.unsynced, cachedWrite{bytes.Clone(data), at})
	return len(data), nil
}

func (l *cachedLog) Sync() error {
	for _, write := range l.unsynced {
		if _, err := l.file.WriteAt(write.data, write.at); err != nil {
			return err
		}
	}
	l.unsynced = nil
	return nil
}
