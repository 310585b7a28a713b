package store

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

// settingPrefix begins the key of a Setting. Names of jobs are printable, and the scheduler's lanes use 1 and 2.
const settingPrefix = "\x03"

// The names of the settings that only voters may change.
const (
	RosterSetting = "roster"
	ApplySetting  = "apply"
)

// DrainedSetting is the name of the list of drained nodes.
const DrainedSetting = "drained"

// SettingKey returns the key under which a Setting is stored.
func SettingKey(name string) string { return settingPrefix + name }

// IsSettingKey reports whether a key is that of a Setting.
func IsSettingKey(key string) bool { return strings.HasPrefix(key, settingPrefix) }

// A Setting whose value could not be read is read again after a random pause, whose limit grows between these.
const rereadMin, rereadMax = 50 * time.Millisecond, 2 * time.Second

// rereadFactor makes that limit a multiple of the time of the failed read. A read that has to write aborts the
// writes of other nodes, so on a slow network the readers must leave room for them.
const rereadFactor = 16

// ErrNoStore means that the agent is in a cluster whose store is not running.
var ErrNoStore = errors.New("the cluster's store is not available")

var errOutdated = errors.New("the stored value is older than this node's copy")

// Settings keeps values that the nodes agree on besides the states of the jobs, such as the list of members. They
// share the scheduler's store, which does not see them. Its methods are safe for concurrent use.
type Settings struct {
	ctx     context.Context
	cancel  context.CancelFunc
	readers sync.WaitGroup

	mu     sync.Mutex
	alone  bool
	store  Store // nil: none
	leads  func() bool
	byName map[string]*Setting
}

// Keeper has a node's own durable copy of a Setting. A value only moves forward, so it carries a version. The
// methods are called one at a time, and must not call the Setting.
type Keeper interface {
	// Newest returns the newer of a stored value and the own copy. Either may be empty. So a value outlives its
	// store, and goes with a single agent into its first cluster. It must return quickly.
	Newest(stored []byte) []byte
	// Agreed takes a value that is stored and not empty. It may be the same as before. Without a cluster, the value
	// counts as stored only if Agreed makes it durable and returns nil. After an error it is called again.
	Agreed(value []byte) error
}

// CopyKeeper is a Keeper that also learns of the copies that arrive from other nodes.
type CopyKeeper interface {
	Keeper
	// Observed takes a copy, which may never be stored. It may be called during the other methods, and must return quickly.
	Observed(value []byte)
}

// Setting is one agreed value.
type Setting struct {
	of    *Settings
	key   string
	stale chan struct{} // the value must be read again
	turn  chan struct{} // full during an update

	rewrite atomic.Bool // the store asks for a write

	// Guarded by of.mu.
	keeper Keeper
	agreed []byte
	seen   bool // the store has a value
}

// NewSettings returns the settings of a single agent. Close must be called.
func NewSettings() *Settings {
	s := &Settings{alone: true, byName: make(map[string]*Setting)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Close ends the calls of Keeper.Agreed in the background, and waits for them.
func (s *Settings) Close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.readers.Wait()
}

// SetAlone says whether the agent has no cluster. In a cluster, updates fail until Share is called.
func (s *Settings) SetAlone(alone bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.alone = alone
}

// Share moves the settings into a store, and returns the Watcher for it, which passes all other keys to w. leads
// reports whether this node is the one that refills the store.
func (s *Settings) Share(store Store, leads func() bool, w Watcher) Watcher {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.store, s.leads = store, leads
	for _, v := range s.byName {
		notify.Send(v.stale)
	}
	return settingsWatcher{w, s}
}

// Keep returns the setting with a name, and passes its values to k from now on.
func (s *Settings) Keep(name string, k Keeper) *Setting {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.setting(name)
	v.keeper = k
	notify.Send(v.stale)
	return v
}

// Values returns the newest agreed values by name, for Take on a node that has no access to the store.
func (s *Settings) Values() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	values := make(map[string][]byte)
	for name, v := range s.byName {
		if len(v.agreed) > 0 {
			values[name] = v.agreed
		}
	}
	return values
}

// Take passes the Values of another node to the Keepers, and returns their errors.
func (s *Settings) Take(ctx context.Context, values map[string][]byte) (err error) {
	for name, value := range values {
		s.mu.Lock()
		v := s.byName[name]
		s.mu.Unlock()
		if v != nil {
			_, failure := v.exchange(ctx, func(k Keeper) ([]byte, error) { return k.Newest(value), nil })
			err = errors.Join(err, failure)
		}
	}
	return err
}

// setting is called with mu held. A node also refills the settings that it has no Keeper for.
func (s *Settings) setting(name string) *Setting {
	if s.byName[name] == nil {
		v := &Setting{of: s, key: SettingKey(name), keeper: noKeeper{}, stale: make(chan struct{}, 1), turn: make(chan struct{}, 1)}
		s.byName[name] = v
		if s.ctx.Err() == nil {
			s.readers.Go(func() { v.follow(s.ctx) })
		}
	}
	return s.byName[name]
}

// Update replaces the value with the result of change, and returns that once it is stored and Keeper.Agreed has
// taken it. A nil change only reads. change may be called several times, and must return quickly. Its error is
// returned, and nothing is written then. After another error the result may or may not be stored, also later.
func (v *Setting) Update(ctx context.Context, change func(value []byte) ([]byte, error)) ([]byte, error) {
	return v.exchange(ctx, func(k Keeper) (value []byte, err error) {
		next := func(_ string, read Read) (_ []byte, err error) {
			value = k.Newest(read.Value)
			if change != nil {
				value, err = change(value)
			}
			return value, err
		}
		v.of.mu.Lock()
		alone, store := v.of.alone, v.of.store
		v.of.mu.Unlock()
		switch {
		case alone:
			return next(v.key, Read{})
		case store == nil:
			return nil, ErrNoStore
		}
		err = store.Update(ctx, []string{v.key}, next)[0]
		return value, err
	})
}

// exchange passes the value that agree returns to the Keeper. Calls take turns.
func (v *Setting) exchange(ctx context.Context, agree func(Keeper) ([]byte, error)) ([]byte, error) {
	select {
	case v.turn <- struct{}{}:
		defer func() { <-v.turn }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	v.of.mu.Lock()
	keeper := v.keeper
	v.of.mu.Unlock()
	value, err := agree(keeper)
	if err == nil && len(value) > 0 {
		err = keeper.Agreed(value)
	}
	if err != nil {
		return nil, err
	}
	v.of.mu.Lock()
	defer v.of.mu.Unlock()
	v.agreed = value
	return value, nil
}

// exists reports whether the store or this node is known to have a value. An unused setting costs no write.
func (v *Setting) exists() bool {
	v.turn <- struct{}{}
	defer func() { <-v.turn }()
	v.of.mu.Lock()
	seen, keeper := v.seen, v.keeper
	v.of.mu.Unlock()
	return seen || len(keeper.Newest(nil)) > 0
}

// noKeeper is the Keeper of a setting that this node does not use.
type noKeeper struct{}

func (noKeeper) Newest(stored []byte) []byte { return stored }
func (noKeeper) Agreed([]byte) error         { return nil }

// follow reads the value whenever it may have changed. A copy that was only observed may never be stored.
func (v *Setting) follow(ctx context.Context) {
	var again <-chan time.Time
	for stale, pause := v.stale, time.Duration(0); ; {
		select {
		case <-ctx.Done():
			return
		case <-stale:
		case <-again:
		}
		var err error
		exists, began := v.exists(), time.Now()
		if exists {
			err = v.refresh(ctx)
		}
		// All nodes may write at the same moment, and abort each other. So a failure is followed by the whole pause.
		if err != nil {
			pause = min(max(2*pause, rereadMin, rereadFactor*time.Since(began)), rereadMax)
			stale, again = nil, time.After(rand.N(pause)) //nolint:gosec // no secret
		} else {
			stale, again, pause = v.stale, nil, 0
		}
	}
}

// refresh passes the stored value to the Keeper, and writes the value again if the store has asked for that.
func (v *Setting) refresh(ctx context.Context) error {
	if !v.rewrite.Swap(false) {
		_, err := v.Read(ctx)
		return err
	}
	_, err := v.Update(ctx, nil)
	if err != nil {
		v.rewrite.Store(true)
	}
	return err
}

// Read is like Update with a nil change, but avoids a write if it can, because each write is offered to all nodes.
func (v *Setting) Read(ctx context.Context) ([]byte, error) {
	v.of.mu.Lock()
	reader, reads := v.of.store.(Reader)
	reads = reads && !v.of.alone
	v.of.mu.Unlock()
	if reads {
		value, err := v.exchange(ctx, func(k Keeper) ([]byte, error) {
			value, err := reader.Read(ctx, v.key)
			if err == nil && !bytes.Equal(k.Newest(value), value) {
				err = errOutdated
			}
			return value, err
		})
		if err == nil {
			return value, nil
		}
	}
	return v.Update(ctx, nil)
}

// settingsWatcher takes the keys of the settings from a store's Watcher.
type settingsWatcher struct {
	Watcher
	s *Settings
}

// handle reports whether a key is that of a setting, and makes this node read it if outdated says so.
func (w settingsWatcher) handle(key string, outdated func(*Setting) bool) bool {
	name, ok := strings.CutPrefix(key, settingPrefix)
	if ok {
		w.s.mu.Lock()
		defer w.s.mu.Unlock()
		v := w.s.setting(name)
		v.seen = true
		if outdated(v) {
			notify.Send(v.stale)
		}
	}
	return ok
}

func (w settingsWatcher) Observe(key string, value []byte) {
	outdated := func(v *Setting) bool {
		if k, ok := v.keeper.(CopyKeeper); ok {
			k.Observed(value)
		}
		return v.keeper != noKeeper{} && !bytes.Equal(v.agreed, value)
	}
	if !w.handle(key, outdated) {
		w.Watcher.Observe(key, value)
	}
}

func (w settingsWatcher) Rewrite(key string) {
	if !w.handle(key, func(v *Setting) bool { v.rewrite.Store(true); return true }) {
		w.Watcher.Rewrite(key)
	}
}

func (w settingsWatcher) Owns(key string) bool {
	if !IsSettingKey(key) {
		return w.Watcher.Owns(key)
	}
	w.s.mu.Lock()
	leads := w.s.leads
	w.s.mu.Unlock()
	return leads()
}
