package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// After a crash, versions up to 0.5 leave two logs beside the database, with one JSON object on each line. One has the
// starts and ends of this node's runs since the last commit, and the other has the changes to other nodes' records.

func startedLogPath(path string) string { return path + ".started" }
func copyLogPath(path string) string    { return path + ".copies" }

func readIfExists(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// removeOldLogs deletes both logs once their content is in the database. Errors do not matter, because the next
// agent ignores outdated logs.
func removeOldLogs(path string) {
	_ = os.Remove(startedLogPath(path))
	_ = os.Remove(copyLogPath(path))
}

// commitID tells the commits of a database apart.
type commitID struct {
	Alive  int64  `json:"alive"`  // keyAlive, in Unix nanoseconds
	Number uint64 `json:"number"` // keyNumber
}

func lastCommit(tx *bolt.Tx) commitID {
	return commitID{Alive: readTime(tx, keyAlive).UnixNano(), Number: decodeNumber(bucket(tx, bucketMeta).Get(keyNumber))}
}

// replayCopies writes the log of other nodes' records to the database. It stops at a damaged line, because the
// watermarks of later lines would hide the loss.
func replayCopies(tx *bolt.Tx, path string) error {
	text, err := readIfExists(copyLogPath(path))
	if err != nil {
		return err
	}
	last := lastCommit(tx)
	for data := range bytes.Lines(text) {
		var line struct {
			After   commitID `json:"after"` // The line applies only while this commit is the last.
			Changes []dumped `json:"changes"`
		}
		if json.Unmarshal(data, &line) != nil || line.After != last {
			break
		}
		for _, change := range line.Changes {
			err = cmp.Or(err, change.write(tx))
		}
	}
	return err
}

// replayStarted applies the starts and ends in the log of started runs. It ignores damaged lines, changes that are
// already committed, and runs that already have a final record.
func (h *DB) replayStarted(started map[string]Run, committed uint64) error {
	text, err := readIfExists(startedLogPath(h.writer.cfg.Path))
	if err != nil {
		return err
	}
	for line := range bytes.Lines(text) {
		var logged struct {
			Starting
			Change uint64 `json:"change"` // the number of the change that stores the run; 0 if unknown
		}
		if json.Unmarshal(line, &logged) != nil || logged.Change != 0 && logged.Change <= committed {
			continue
		}
		if _, known := h.LocalKV.byName[logged.Name]; logged.Name != "" && !known {
			h.LocalKV.set(logged.Name, withCancelCode(logged.Value))
		}
		run := logged.Run
		run.migrate()
		hasSameID := func(k *record[Run]) bool { return k.value.ID == run.ID }
		switch {
		case run.ID == "", slices.ContainsFunc(h.records.own.runs.of(run.Job), hasSameID):
		case run.Job == "": // see DropStarted
			delete(started, run.ID)
			h.writer.delete(key{bucketStarted, run.ID})
		case run.Outcome != "":
			delete(started, run.ID)
			h.endRun(run, nil)
		case run.Process != nil || started[run.ID].Process == nil:
			started[run.ID] = run
			h.writer.put(key{bucketStarted, run.ID}, run)
		}
	}
	return nil
}
