package history

import (
	"bytes"
	"encoding/json"
	"io"
	"math"
	"os"

	bolt "go.etcd.io/bbolt"
)

// copyLog is a file beside the database, with the changes to other nodes' records since the last commit. A commit
// writes tens of kilobytes, which is too much for each start and end in a cluster.
//
// The file is not synced, so it survives a crash of the agent, but not always one of the machine. Version 0.4 ignores
// it. In both cases the watermarks are lost together with their records, so the node requests those again.
type copyLog struct {
	file    *os.File
	size    int64
	after   commitID
	changes map[key]any // all that the file has
}

// commitID tells the commits of a database apart.
type commitID struct {
	Alive  int64  `json:"alive"`  // keyAlive, in Unix nanoseconds
	Number uint64 `json:"number"` // keyNumber
}

// copyLine is one batch, as a line of JSON.
type copyLine struct {
	After   commitID     `json:"after"` // The line applies only while this commit is the last.
	Changes []copyChange `json:"changes"`
}

type copyChange struct {
	Bucket string          `json:"bucket"`
	Name   []byte          `json:"name"`
	Value  json.RawMessage `json:"value,omitempty"` // nil deletes
}

// copyLogPath returns the path of the copyLog of a history file.
func copyLogPath(path string) string { return path + ".copies" }

func openCopyLog(path string) (*copyLog, error) {
	file, err := os.OpenFile(copyLogPath(path), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	return &copyLog{file: file}, nil
}

// isCopy reports whether a change follows from the records of another node, which that node has synced.
func isCopy(k key, value any) bool {
	switch k.bucket {
	case bucketCluster:
		kind := k.name[0]
		return kind == kindRun || kind == kindMissed || kind == kindWatermark
	case bucketNotes:
		hasOrigin := len(k.name) > 8 // see noteKey
		return hasOrigin || value == nil
	case bucketOutput:
		return value == nil // Each evicted run deletes its output.
	}
	return false
}

// add appends the changes of a batch.
func (l *copyLog) add(changes map[key]any) (err error) {
	if len(changes) == 0 {
		return nil
	}
	line := copyLine{After: l.after}
	for k, value := range changes {
		change := copyChange{Bucket: k.bucket, Name: []byte(k.name)}
		if value != nil {
			if change.Value, err = json.Marshal(value); err != nil {
				return err
			}
		}
		line.Changes = append(line.Changes, change)
		l.changes[k] = value
	}
	data, err := json.Marshal(line)
	if err != nil {
		return err
	}
	written, err := l.file.WriteAt(append(data, '\n'), l.size)
	l.size += int64(written)
	return err
}

// addTo adds the logged changes to a batch, unless that has newer ones.
func (l *copyLog) addTo(b *batch) {
	if b.rewrite {
		return
	}
	for k, value := range l.changes {
		if _, newer := b.changes[k]; !newer {
			b.changes[k] = value
		}
	}
}

// restart empties the log after a commit.
func (l *copyLog) restart(after commitID) {
	if l.size > 0 {
		_ = l.file.Truncate(0) // Lines that stay name an earlier commit.
	}
	l.size = 0
	l.after = after
	l.changes = make(map[key]any)
}

// replay writes what the previous agent has logged to the database. It stops at a damaged line, because the
// watermarks of later lines would hide the loss.
func (l *copyLog) replay(tx *bolt.Tx) error {
	text, err := io.ReadAll(io.NewSectionReader(l.file, 0, math.MaxInt64))
	if err != nil {
		return err
	}
	l.size = int64(len(text))
	if err := prepare(tx); err != nil {
		return err
	}
	last := lastCommit(tx)
	for data := range bytes.Lines(text) {
		var line copyLine
		if json.Unmarshal(data, &line) != nil || line.After != last {
			break
		}
		for _, change := range line.Changes {
			if err := change.write(tx); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c copyChange) write(tx *bolt.Tx) error {
	if c.Value == nil {
		return bucket(tx, c.Bucket).Delete(c.Name)
	}
	return bucket(tx, c.Bucket).Put(c.Name, c.Value)
}

func lastCommit(tx *bolt.Tx) commitID {
	return commitID{Alive: readTime(tx, keyAlive).UnixNano(), Number: decodeNumber(bucket(tx, bucketMeta).Get(keyNumber))}
}
