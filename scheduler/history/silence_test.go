package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/testutil"
)

func TestReplacedSilenceDoesNotReturn(t *testing.T) {
	began := time.Now().UTC()
	for name, replacement := range map[string]Silence{
		"ended":                 {Match: "j", Since: began},
		"ended by a slow clock": {Match: "j", Since: began.Add(-time.Minute)},
		"shortened":             {Match: "j", Since: began, Until: began.Add(time.Minute)},
	} {
		t.Run(name, func(t *testing.T) {
			now := began
			newStore := func() Silences { return NewMemoryWith(DefaultLimits(), func() time.Time { return now }).Silences() }
			here, away := newStore(), newStore()
			_, err := away.Set(Silence{Match: "j", Since: began, Until: began.Add(48 * time.Hour)})
			testutil.Must(t, err)
			here.Merge(away.All())
			_, err = here.Set(replacement)
			testutil.Must(t, err)

			now = began.Add(24 * time.Hour)
			if here.Merge(away.All()) || len(here.Active()) != 0 {
				t.Errorf("the old silence has returned: %+v", here.All())
			}
			if !away.Merge(here.All()) || len(away.Active()) != 0 {
				t.Errorf("the returning node keeps the old silence: %+v", away.All())
			}
			now = began.Add(48 * time.Hour)
			if kept := here.All(); len(kept) != 0 {
				t.Errorf("still kept: %+v", kept)
			}
		})
	}
}

func TestEndedSilencesDoNotDisplaceActiveSilences(t *testing.T) {
	store, until := NewMemory().Silences(), time.Now().Add(time.Hour)
	store.Merge([]Silence{{Match: "active", Until: until}})
	var ended []Silence
	for i := range silencesKept {
		ended = append(ended, Silence{Match: fmt.Sprint(i), Revision: 1, KeepUntil: until})
	}
	store.Merge(ended)
	if len(store.All()) != silencesKept || len(store.Active()) != 1 {
		t.Errorf("%d decisions, active: %+v", len(store.All()), store.Active())
	}
}

func TestSilenceFromTheFutureIsNotActive(t *testing.T) {
	nextYear := time.Now().AddDate(1, 0, 0)
	if (Silence{Match: "j", Since: nextYear, Until: nextYear.Add(time.Hour)}).Active(time.Now()) {
		t.Error("a silence of one hour would last for a year")
	}
}
