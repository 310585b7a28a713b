package history

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/test/testutil"
)

// slowValue delays the commit that writes it.
type slowValue time.Duration

func (v slowValue) MarshalJSON() ([]byte, error) {
	<-time.After(time.Duration(v))
	return []byte(`"AA=="`), nil
}

// delayCommit begins a commit that takes d.
func delayCommit(h *DB, d time.Duration) {
	_ = h.change(func() { h.writer.put(key{bucketValues, "slow"}, slowValue(d)) })
	h.writer.flushNow <- struct{}{}
	synctest.Wait()
}

func TestNothingKeepsWaitingForADiskThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log testutil.Buffer
		cfg := DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
		cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &log})
		h, err := OpenFile(cfg)
		must(t, err)
		defer h.Close()

		begin := time.Now()
		delayCommit(h, stallLimit-time.Millisecond)
		must(t, h.flush(t.Context()))
		if h.Stalled() {
			t.Errorf("stalled after a commit of %s", time.Since(begin))
		}

		begin = time.Now()
		delayCommit(h, time.Minute)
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
		if h.Stalled() || log.Count("the disk hangs") != 1 || log.Count("in time again") != 1 {
			t.Errorf("afterwards: stalled %t, log:\n%s", h.Stalled(), log.String())
		}
		again := openPath(t, crashed(t, cfg.Path))
		defer again.Close()
		if _, paused := again.Pause("j"); !paused {
			t.Error("the pause was not written afterwards")
		}
	})
}

// slowFile delays one write for each duration that it gets.
type slowFile struct {
	walFile
	delays chan time.Duration
}

func (f slowFile) WriteAt(data []byte, at int64) (int, error) {
	if len(f.delays) > 0 {
		<-time.After(<-f.delays)
	}
	return f.walFile.WriteAt(data, at)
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
