package registry

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
)

// Entry is the registration of one agent. It ends with the process, even after a crash. It is not safe for concurrent use.
type Entry struct {
	dir   Dir
	id    string
	locks []*os.File // on the directory and on the entry's lock file; nil while the agent is not registered
}

// NewEntry returns an entry that has not been written yet.
func (d Dir) NewEntry() *Entry { return &Entry{dir: d, id: rand.Text()} }

// Write creates or updates the entry. It also restores an entry that a cleanup of /tmp has deleted. The error can be ErrOccupied.
func (e *Entry) Write(agent Agent) error {
	if err := e.Claim(); err != nil || e.dir == "" {
		return err
	}
	data, err := json.Marshal(agent)
	if err != nil {
		return err
	}
	path := e.dir.path(e.id + entrySuffix)
	if stored, _ := os.ReadFile(path); bytes.Equal(stored, data) {
		return nil
	}
	// The entry need not survive a crash of the machine, so it is not synced.
	if err := os.WriteFile(path+".new", data, 0o600); err != nil {
		return errors.Join(err, os.Remove(path+".new"))
	}
	return os.Rename(path+".new", path)
}

// Claim is the first step of Write. After it has succeeded, the directory exists and can be trusted.
func (e *Entry) Claim() error {
	if e.dir == "" {
		return nil
	}
	if err := os.Mkdir(string(e.dir), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := e.dir.check(); err != nil {
		return err
	}
	lockFile := e.dir.path(e.id + lockSuffix)
	if isLocked(lockFile) {
		return nil
	}
	e.unlock()
	e.dir.removeEnded()
	// The lock on the directory keeps systemd-tmpfiles from deleting old files in it.
	return errors.Join(e.hold(lockShared(string(e.dir))), e.hold(createLocked(lockFile)))
}

func (e *Entry) hold(lock *os.File, err error) error {
	if err == nil {
		e.locks = append(e.locks, lock)
	}
	return err
}

func (e *Entry) unlock() {
	for _, lock := range e.locks {
		_ = lock.Close() // nothing was written
	}
	e.locks = nil
}

// AwaitTurn waits until no other agent is between AwaitTurn and endTurn. Of several agents that start together, only the
// first can therefore find no entry and write its own.
func (e *Entry) AwaitTurn() (endTurn func()) {
	if e.dir == "" || e.Claim() != nil { // Write reports the error.
		return func() {}
	}
	lock, _ := createLocked(e.dir.path(turnFile))
	return func() { _ = lock.Close() } // Close accepts nil.
}

// Others returns the other agents that are running. It returns nil if the registry cannot be read, which Write reports.
func (e *Entry) Others() []Agent {
	agents, _ := e.dir.agentsExcept(e.id)
	return agents
}

// Remove ends the registration.
func (e *Entry) Remove() {
	if e.dir.check() == nil {
		e.dir.remove(e.id)
	}
	e.unlock()
}

// removeEnded removes the entries of agents that have crashed.
func (d Dir) removeEnded() {
	ids, _ := d.list(entrySuffix) // Readers ignore such entries anyway.
	for _, id := range ids {
		if !isLocked(d.path(id + lockSuffix)) {
			d.remove(id)
		}
	}
}

func (d Dir) remove(id string) {
	_ = os.Remove(d.path(id + entrySuffix)) // The next agent tries again.
	_ = os.Remove(d.path(id + lockSuffix))
}
