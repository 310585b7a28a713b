package history

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// slowSync delays one sync for each duration that it gets.
type slowSync slowFile

func (f slowSync) Sync() error {
	if len(f.delays) > 0 {
		<-time.After(<-f.delays)
	}
	return f.WALFile.Sync()
}

// delaySync begins a sync that takes d.
func delaySync(h *DB, d time.Duration) {
	h.writer.wal.file.(slowSync).delays <- d
	h.LocalKV.Set("slow", []byte{0})
	h.writer.flushNow <- struct{}{}
	synctest.Wait()
}

func TestNothingKeepsWaitingForADiskThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log testutil.Buffer
		cfg := DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
		cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &log})
		cfg.WrapWAL = func(f WALFile) WALFile { return slowSync{f, make(chan time.Duration, 1)} }
		h, err := OpenFile(cfg)
		must(t, err)
		defer h.Close()

		begin := time.Now()
		delaySync(h, stallLimit-time.Millisecond)
		must(t, h.flush(t.Context()))
		if h.Stalled() {
			t.Errorf("stalled after a commit of %s", time.Since(begin))
		}

		begin = time.Now()
		delaySync(h, time.Minute)
		for range 2 {
			if err := h.Pauses.Set(Pause{Job: "j", Since: begin}); !errors.Is(err, ErrStalled) {
				t.Errorf("pause: %v", err)
			}
			must(t, h.AddStarting(context.Background(), []Starting{{Run: Run{ID: "r", Job: "j"}}}, true))
		}
		if took := time.Since(begin); took != stallLimit || !h.Stalled() {
			t.Errorf("waited %s, stalled %t", took, h.Stalled())
		}

		<-time.After(time.Minute)
		assert.False(t, h.Stalled(), "the stall should have ended")
		assert.Equal(t, 1, log.Count("the disk hangs"), "messages about the stall in:\n%s", log.String())
		assert.Equal(t, 1, log.Count("in time again"), "messages about the recovery in:\n%s", log.String())
		again := openPath(t, crashed(t, cfg.Path))
		defer again.Close()
		if _, paused := again.Pause("j"); !paused {
			t.Error("the pause was not written afterwards")
		}
	})
}

// slowFile delays one write for each duration that it gets.
type slowFile struct {
	WALFile
	delays chan time.Duration
}

func (f slowFile) WriteAt(data []byte, at int64) (int, error) {
	if len(f.delays) > 0 {
		<-time.After(<-f.delays)
	}
	return f.WALFile.WriteAt(data, at)
}

func TestOnlyOneStartWaitsForALogThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _ := openUncommitted(t)
		synctest.Wait()
		delays := make(chan time.Duration, 1)
		h.writer.wal.file = slowFile{h.writer.wal.file, delays}
		delays <- time.Minute
		begin := time.Now()
		for range 3 {
			must(t, h.AddStarting(t.Context(), nil, false))
		}
		if took := time.Since(begin); took != time.Second {
			t.Errorf("waited %s", took)
		}
		<-time.After(time.Minute)
		delays <- time.Millisecond
		begin = time.Now()
		must(t, h.AddStarting(t.Context(), nil, false))
		if time.Since(begin) != time.Millisecond {
			t.Errorf("afterwards, waited %s", time.Since(begin))
		}
	})
}
