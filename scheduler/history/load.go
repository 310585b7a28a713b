package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/run"
)

// numberGap is more than the number of changes that a crash can lose.
const numberGap = 1 << 20

// unstoredNumbers returns how many sequence numbers earlier agents may have used since the last write. Other nodes
// would ignore new records that reuse these numbers. An agent on a full disk may not have stored anything, so the
// result grows with time, faster than any agent can use numbers.
func unstoredNumbers(lastWrite time.Time) uint64 {
	if lastWrite.IsZero() {
		return numberGap
	}
	return numberGap + uint64(max(0, time.Since(lastWrite).Microseconds()))
}

// maxLostLogged is how many lost runs the log names.
const maxLostLogged = 20

// decoders returns the decoder of each bucket except bucketOutput. Runs that were in progress are loaded into started.
func (h *DB) decoders(started map[string]Run) map[string]decoder {
	cluster := map[byte]decoder{
		kindRun:       h.records.loadRun,
		kindMissed:    h.records.loadMissed,
		kindWatermark: into(h.Replica.marks),
		kindAlarm:     into(h.Alarms.byKey),
		kindBackend:   func(_ string, data []byte) error { return json.Unmarshal(data, &h.LocalKV.backend) },
		kindPause: func(_ string, data []byte) error {
			var p ClusterPause
			err := json.Unmarshal(data, &p)
			h.Pauses.index(p)
			return err
		},
	}
	return map[string]decoder{
		bucketRuns:        h.records.loadRun,
		bucketMissed:      h.records.loadMissed,
		bucketAnnotations: h.annotations.load,
		bucketPauses:      into(h.Pauses.own),
		bucketValues:      into(h.LocalKV.byName),
		bucketStarted:     into(started),
		bucketEndedPauses: into(h.Pauses.ended),
		bucketUnreported:  h.loadUnreported,
		bucketCluster: func(name string, data []byte) error {
			if name == "" || cluster[name[0]] == nil {
				return errors.New("unknown kind")
			}
			return cluster[name[0]](name[1:], data)
		},
	}
}

func (h *DB) loadUnreported(name string, data []byte) error {
	h.unreported[name] = json.RawMessage(bytes.Clone(data))
	return nil
}

// load reads the file into a new DB, and recovers the runs that were in progress.
func (h *DB) load(tx *bolt.Tx) error {
	started := make(map[string]Run)
	var err error
	for name, decode := range h.decoders(started) {
		err = cmp.Or(err, read(tx, name, decode))
	}
	if err != nil {
		return err
	}
	h.Pauses.planned.load()
	h.silences.load()
	h.loadNames()
	meta := bucket(tx, bucketMeta)
	w := h.writer
	committed := decodeNumber(meta.Get(keyNumber))
	h.number = max(h.number, committed) + unstoredNumbers(readTime(tx, keyAlive))
	h.aged.reached = cmp.Or(readTime(tx, keyAged), readTime(tx, keyAlive))
	h.aged.readAt = time.Now()
	// A new file, or a copy of another node's file, gets a new replica ID.
	if replicaID, node, _ := strings.Cut(string(meta.Get(keyReplicaID)), " "); replicaID != "" && node == w.cfg.Node {
		h.replicaID = replicaID
	}
	if err := h.replayStarted(started, committed); err != nil {
		return err
	}
	h.recoverRuns(started, readTime(tx, keyAlive))
	h.before = h.number // The recovered runs have new numbers, but are not among the recent changes.
	h.sweep()
	return nil
}

// recoverRuns ends each started run of the previous agent that cannot be adopted. Such a run is recorded as
// lost, unless the journal shows that it was being cancelled. alive is the last heartbeat of the previous agent.
func (h *DB) recoverRuns(started map[string]Run, alive time.Time) {
	log := h.writer.cfg.Logger
	lost := 0
	processes := sync.OnceValue(run.Find)
	journal := h.LocalKV.journalRuns(h.writer.cfg.Boot)
	allParts := h.LocalKV.parts()
	for _, id := range slices.Sorted(maps.Keys(started)) {
		run := started[id]
		if run.Outcome != "" { // version 0.3 stored results here while it started many jobs
			h.endRun(run, nil)
			continue
		}
		parts := cmp.Or(allParts[id], new(RunParts))
		if run.Process == nil && parts.Ended == nil { // see AddStarting
			run.Process = processes()[id]
			h.writer.put(key{bucketStarted, id}, run)
		}
		keepInProgress := func() { h.records.own.started.add(&record[Run]{number: h.nextNumber(), value: run}) }
		if h.writer.cfg.HandedOver[id] || parts.Ended != nil || run.Process != nil && run.Process.CanBeAdopted(journal[id].Termination) {
			keepInProgress()
			continue
		}
		cancelled := journal[id].Cancellation
		if parts.Cleanup != nil { // The scheduler runs the cleanup, and then records the run.
			parts.Current, parts.Ended = CleanupPart, new(interruptedRun(run, cancelled, alive))
			h.LocalKV.setParts(id, parts)
			keepInProgress()
			continue
		}
		if cancelled.Code == Replaced { // The scheduler writes the annotation about the replacement.
			h.writer.delete(key{bucketStarted, id})
			h.addTombstone(&run)
			continue
		}
		run = interruptedRun(run, cancelled, alive)
		if h.endRun(run, nil) == nil || run.Outcome != Lost {
			continue
		}
		h.setUnreported(id, run)
		lost++
		if lost <= maxLostLogged {
			log.Warn("run lost: it was in progress when the previous agent stopped", "job", run.Job, "run", id, "started", run.StartedAt)
		}
	}
	if lost > maxLostLogged {
		log.Warn("more runs were lost", "more", lost-maxLostLogged)
	}
}

// interruptedRun returns the final record of a run that has ended without its agent.
func interruptedRun(run Run, cancelled Cancellation, alive time.Time) Run {
	machineHasRebooted := run.Process != nil && run.Process.IsOfEarlierBoot()
	run.markLost()
	// An end after the start distinguishes this record from the guesses of other nodes; see Certainty.
	run.FinishedAt = timing.Later(alive, run.StartedAt.Add(time.Nanosecond))
	if ending := cancelled.Code; ending != "" {
		run.Code, run.FailReason = ending, cancelled.Text
	}
	if run.Code != Unobserved && run.Code != OutOfContact {
		run.Outcome, run.PollUntil = Cancelled, time.Time{}
	}
	// Other processes of the run may have outlived its first process, but not the machine.
	run.SeenToEnd = run.Outcome == Lost && run.Holder != 0 && machineHasRebooted
	return run
}
