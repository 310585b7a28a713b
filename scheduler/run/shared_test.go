package run

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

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
		if forwarded.String() != "one\nthree\n" || kept.Text != "one\ntwo\nthree\n" || len(notes) != 1 {
			t.Errorf("forwarded %q, kept %q, notes %q", forwarded.String(), kept.Text, notes)
		}
	})
}
