package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/scheduler/run"
)

// numberGap is more than the number of changes that a crash can lose.
const numberGap = 1 << 20

// maxLostLogged is how many lost runs the log names.
const maxLostLogged = 20

// load reads the file into a new DB, and recovers the runs that were in progress.
func (h *DB) load(tx *bolt.Tx) error {
	if err := prepare(tx); err != nil {
		return err
	}
	started := make(map[string]Run)
	if err := cmp.Or(
		read(tx, bucketRuns, h.loadRun),
		read(tx, bucketMissed, h.loadMissed),
		read(tx, bucketNotes, h.loadNote),
		read(tx, bucketPauses, into(h.pauses)),
		h.loadLegacy(tx),
		read(tx, bucketCluster, h.loadCluster),
		read(tx, bucketValues, into(h.values)),
		read(tx, bucketStarted, into(started)),
	); err != nil {
		return err
	}
	meta, w := bucket(tx, bucketMeta), h.writer
	// A crash may have lost the newest changes, whose numbers other nodes know.
	h.number = max(h.number, decodeNumber(meta.Get(keyNumber))) + numberGap
	h.recent.before = h.number
	// A new file, or a copy of another node's, gets a new origin.
	if origin, node, _ := strings.Cut(string(meta.Get(keyOrigin)), " "); origin != "" && node == w.cfg.Node {
		h.origin = origin
	}
	if err := h.replayWAL(started); err != nil {
		return err
	}
	h.recoverRuns(started, readTime(tx, keyAlive))
	h.sweep()
	return cmp.Or(meta.Put(keyOrigin, []byte(h.origin+" "+w.cfg.Node)), w.take().write(tx))
}

func (h *DB) loadRun(name string, data []byte) error {
	k := new(record[Run])
	switch err := k.decode(name, data); {
	case err != nil:
		return err
	case k.origin == "":
		h.number = max(h.number, k.number)
		h.own.runs.add(k.value.Job, k)
	case k.value.Outcome == "":
		h.others.started.add(k)
	default:
		h.others.runs.add(k.value.Job, k)
	}
	return nil
}

func (h *DB) loadMissed(name string, data []byte) error {
	k := new(record[Missed])
	if err := k.decode(name, data); err != nil {
		return err
	}
	if k.origin == "" {
		h.number = max(h.number, k.number)
	}
	h.recordsOf(k.origin).missed.add(k.value.Job, k)
	return nil
}

func (h *DB) loadCluster(name string, data []byte) error {
	switch kind, name := name[0], name[1:]; kind {
	case kindBackend:
		return json.Unmarshal(data, &h.backend)
	case 'j', 'w', 's': // see loadLegacy
		return nil
	case kindWatermark:
		return into(h.others.marks)(name, data)
	case kindAlarm:
		var a storedAlarm
		err := json.Unmarshal(data, &a)
		h.alarms[name] = &record[Alarm]{origin: a.Origin, number: a.Number, value: a.Alarm}
		return err
	case kindPause:
		var p ClusterPause
		err := json.Unmarshal(data, &p)
		h.others.setPause(p)
		return err
	case kindMissed:
		return h.loadMissed(name, data)
	default:
		return h.loadRun(name, data)
	}
}

// replayWAL applies the starts and ends in the write-ahead log. It ignores damaged lines, and runs that
// already have a final record.
func (h *DB) replayWAL(started map[string]Run) error {
	text, err := io.ReadAll(io.LimitReader(h.writer.wal.file, walLimit))
	if err != nil {
		return err
	}
	for line := range bytes.Lines(text) {
		var note Starting
		err := json.Unmarshal(line, &note)
		if _, known := h.values[note.Name]; err == nil && note.Name != "" && !known {
			h.setValue(note.Name, note.Value)
		}
		switch run := note.Run; {
		case err != nil, run.ID == "", h.hasRun(run.Job, run.ID):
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

// recoverRuns records the started runs of the previous agent as lost, unless their process exists. alive
// is the last heartbeat of that agent.
func (h *DB) recoverRuns(started map[string]Run, alive time.Time) {
	log, lost, processes := h.writer.cfg.Logger, 0, sync.OnceValue(run.Find)
	for _, id := range slices.Sorted(maps.Keys(started)) {
		run := started[id]
		if run.Process == nil { // see AddStarting
			run.Process = processes()[id]
			h.writer.put(key{bucketStarted, id}, run)
		}
		if h.writer.cfg.HandedOver[id] || run.Process != nil && run.Process.Alive() {
			h.own.started.add(&record[Run]{number: h.nextNumber(), value: run})
			continue
		}
		run.markLost()
		if alive.After(run.StartedAt) {
			run.FinishedAt = alive
		}
		h.endRun(run, nil)
		h.writer.put(key{bucketUnreported, id}, run)
		if lost++; lost <= maxLostLogged {
			log.Warn("run lost: it was in progress when the previous agent stopped", "job", run.Job, "run", id, "started", run.StartedAt)
		}
	}
	if lost > maxLostLogged {
		log.Warn("more runs were lost", "more", lost-maxLostLogged)
	}
}
