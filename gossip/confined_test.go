package gossip

import (
	"bytes"
	"errors"
	"testing"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/store"
)

func TestConfinedWorkerLearnsThatAStateIsTooLarge(t *testing.T) {
	const key = "sitemap"
	stateWithRuns := func(count int) []byte {
		var state core.State
		for i := range count {
			work := core.Work{Job: key, Attempt: 1, Phase: core.Granted, Holder: 1}
			state.Rounds = append(state.Rounds, core.Round{Firing: core.Time(i + 1), Work: []core.Work{work}})
		}
		return state.Encode(key)
	}
	for name, c := range map[string]struct {
		value []byte
		want  error
	}{
		"no state":        {nil, nil},
		"1,000 runs":      {stateWithRuns(1000), nil},
		"1,001 runs":      {stateWithRuns(1001), store.ErrTooLarge},
		"more than 1 MiB": {core.State{Receipts: make([]core.Receipt, core.MaxPlausibleSize)}.Encode(key), store.ErrTooLarge},
	} {
		t.Run(name, func(t *testing.T) {
			change := onlyPlausible(func(string, store.Read) ([]byte, error) { return c.value, nil })
			written, err := change(key, store.Read{})
			if !errors.Is(err, c.want) {
				t.Fatalf("got %v, want %v", err, c.want)
			}
			if err == nil && !bytes.Equal(written, c.value) {
				t.Error("another value is written")
			}
		})
	}
}
