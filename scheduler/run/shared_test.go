package run

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/run/stall"
)

func TestBlockedOutputHoldsUpNoStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		spec := Spec{Stdout: &Shared{Writer: w}, SaveLimit: 10}
		s, begin := newStream(&spec, 0, newProcess(&spec)), time.Now()
		s.take([]byte("one\n"))
		s.take([]byte("two\n"))
		if took := time.Since(begin); took != stall.Limit {
			t.Errorf("waited %s", took)
		}
		var forwarded strings.Builder
		go io.Copy(&forwarded, r)
		synctest.Wait()
		s.take([]byte("three\n"))
		w.Close()
		synctest.Wait()
		kept, notes := s.result()
		assert.Equal(t, "one\nthree\n", forwarded.String(), "forwarded output")
		assert.Equal(t, "one\ntwo\nthree\n", kept.Text, "kept output")
		assert.Len(t, notes, 1, "notes")
	})
}

func TestAwaitWritesWaitsForASlowReader(t *testing.T) {
	for name, c := range map[string]struct {
		release func(*Process, *io.PipeReader)
		waited  time.Duration
	}{
		"the reader continues": {func(_ *Process, r *io.PipeReader) { r.Close() }, time.Hour + DrainWait},
		"the run is cancelled": {func(p *Process, _ *io.PipeReader) { close(p.ending) }, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, w := io.Pipe()
				defer r.Close()
				spec := Spec{Stdout: w, AwaitWrites: true}
				p := newProcess(&spec)
				p.streams[0] = newStream(&spec, 0, p)
				go p.streams[0].take([]byte("row\n")) // The stream stays open, as with a background process.
				time.AfterFunc(time.Hour, func() { c.release(p, r) })
				begin := time.Now()
				p.awaitWrites()
				assert.WithinDuration(t, begin.Add(c.waited), time.Now(), pollMax, "end of the wait")
			})
		})
	}
}

func TestSlowReaderGetsTheWholeOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		spec := Spec{Stdout: w, AwaitWrites: true}
		p := newProcess(&spec)
		s := newStream(&spec, 0, p)
		p.streams[0] = s
		go func() {
			s.take([]byte("row\n"))
			s.finish()
		}()
		time.AfterFunc(time.Hour, func() { r.Read(make([]byte, 10)) })
		assert.Empty(t, p.drain(), "notes about cut streams")
	})
}
