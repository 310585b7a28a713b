package votes

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
)

// released has the votes of an agent of commit 18c2ff9, after 13 minutes in a cluster of three:
// its file, and what that version read from it, the low-water mark first.
const released = "testdata/18c2ff9"

// releasedMemory returns what the released version read.
func releasedMemory(t *testing.T) (m election.Memory) {
	t.Helper()
	instant := func(text string) time.Time {
		at, err := time.Parse(time.RFC3339, text)
		if err != nil {
			t.Fatal(err)
		}
		return at.UTC()
	}
	first, rest, _ := strings.Cut(string(mustRead(t, filepath.Join(released, "votes.txt"))), "\n")
	m.LowWater = instant(first)
	for line := range strings.Lines(rest) {
		words := strings.Fields(line)
		m.Votes = append(m.Votes, election.Vote{Firing: election.Firing{Job: words[1], At: instant(words[0])}, InstanceID: words[2]})
	}
	return m
}

// upgrade is a data directory with the file of the released version.
type upgrade struct {
	Config
	t *testing.T
}

func newUpgrade(t *testing.T) upgrade {
	t.Helper()
	dir := t.TempDir()
	m := releasedMemory(t)
	now := m.Votes[len(m.Votes)-1].Firing.At.Add(time.Minute)
	u := upgrade{t: t, Config: Config{
		Path: filepath.Join(dir, "grants.db"), Former: filepath.Join(dir, "votes.db"), NodeName: node,
		now: func() time.Time { return now },
	}}
	u.putBack()
	return u
}

// putBack puts the file where the released version has it.
func (u upgrade) putBack() {
	u.t.Helper()
	if err := os.WriteFile(u.Former, mustRead(u.t, filepath.Join(released, "votes.db")), 0o600); err != nil {
		u.t.Fatal(err)
	}
}

// load opens the votes and returns them.
func (u upgrade) load() election.Memory {
	u.t.Helper()
	s, err := Open(u.Config)
	if err != nil {
		u.t.Fatal(err)
	}
	defer mustClose(u.t, s)
	m, known, err := s.Load()
	if err != nil || !known {
		u.t.Fatalf("known %t, error %v", known, err)
	}
	if _, err := os.Lstat(u.Former); !errors.Is(err, fs.ErrNotExist) {
		u.t.Errorf("the former file is still there: %v", err)
	}
	return m
}

func TestUpgrade(t *testing.T) {
	u := newUpgrade(t)
	want := releasedMemory(t)
	for life := range 3 {
		if life == 2 {
			u.putBack() // as after a crash before it was removed
		}
		if m := u.load(); !slices.Equal(m.Votes, want.Votes) || !m.LowWater.Equal(want.LowWater) {
			t.Errorf("life %d: %d votes, mark %v; want %d, %v", life, len(m.Votes), m.LowWater, len(want.Votes), want.LowWater)
		}
	}
}

// After a released version ran in between, the votes of both files count.
func TestUpgradeAfterDowngrade(t *testing.T) {
	u := newUpgrade(t)
	if err := os.Remove(u.Former); err != nil {
		t.Fatal(err)
	}
	s, err := Open(u.Config)
	if err != nil {
		t.Fatal(err)
	}
	given := batchOf(1, 0, 3)
	mustAppend(t, s, given)
	if err := s.Prune(election.Pruning{Votes: given[:1]}); err != nil {
		t.Fatal(err)
	}
	mustClose(t, s)
	u.putBack()
	m := u.load()
	// The fence of the first process covers the votes of the other file.
	if !slices.Equal(m.Votes, given[1:]) || !m.Closed[given[0].Firing.Job].Contain(given[0].Firing.At) ||
		!m.LowWater.Equal(u.now().Add(election.ClockSkew)) {
		t.Errorf("%+v", m)
	}

	old := u.now
	u.now = func() time.Time { return old().Add(-time.Hour) }
	if err := os.Remove(u.Path); err != nil {
		t.Fatal(err)
	}
	s, err = Open(Config{Path: u.Path, NodeName: node, now: u.now})
	if err != nil {
		t.Fatal(err)
	}
	mustAppend(t, s, given)
	mustClose(t, s)
	u.now = old
	u.putBack()
	want := releasedMemory(t)
	if m := u.load(); !slices.Equal(m.Votes, slices.Concat(want.Votes, given)) || !m.LowWater.Equal(want.LowWater) {
		t.Errorf("%d votes, mark %v; want %d, %v", len(m.Votes), m.LowWater, len(want.Votes)+len(given), want.LowWater)
	}
}

// A file of the released version that cannot be used is an error, and nothing is changed.
func TestUpgradeRefused(t *testing.T) {
	u := newUpgrade(t)
	data := mustRead(t, u.Former)
	refused := func(want error, texts ...string) {
		t.Helper()
		_, err := Open(u.Config)
		wantError(t, err, want, append(texts, u.Former)...)
	}
	u.NodeName = "yacron-b"
	refused(ErrForeign, `"yacron-a"`)
	u.NodeName = node
	if !bytes.Equal(mustRead(t, u.Former), data) {
		t.Error("another node's file was changed")
	}
	damage := func() { // recreated: a damaged file stays locked
		t.Helper()
		if err := errors.Join(os.Remove(u.Former), os.WriteFile(u.Former, data[:len(data)/8], 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	damage()
	refused(ErrDamaged, "move the file away")
	if _, err := os.Lstat(u.Path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a new file was made: %v", err)
	}
	mustClose(t, mustOpen(t, u.Path))
	damage()
	refused(ErrDamaged, fmt.Sprintf("move the file and %s away", u.Path))
}
