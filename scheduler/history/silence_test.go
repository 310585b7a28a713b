package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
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
			newSilences := func() Silences { return NewMemoryWith(DefaultLimits(), func() time.Time { return now }).Silences() }
			here, away := newSilences(), newSilences()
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
	db, until := NewMemory().Silences(), time.Now().Add(time.Hour)
	db.Merge([]Silence{{Match: "active", Until: until}})
	var ended []Silence
	for i := range decisionsKept {
		ended = append(ended, Silence{Match: fmt.Sprint(i), Revision: 1, KeepUntil: until})
	}
	db.Merge(ended)
	if len(db.All()) != decisionsKept || len(db.Active()) != 1 {
		t.Errorf("%d decisions, active: %+v", len(db.All()), db.Active())
	}
}

func TestSilenceFromTheFutureIsNotActive(t *testing.T) {
	nextYear := time.Now().AddDate(1, 0, 0)
	if (Silence{Match: "j", Since: nextYear, Until: nextYear.Add(time.Hour)}).Active(time.Now()) {
		t.Error("a silence of one hour would last for a year")
	}
}

func TestSilenceFollowsItsEntryAndItsHost(t *testing.T) {
	h, now := NewMemory(), time.Now()
	h.SetEntries([]CrontabEntry{uniqueEntry("crontab:1", "backup"), uniqueEntry("crontab:2", "invoices")}, nil)
	_, err := h.Silences().Set(Silence{Match: "crontab:2", Node: "old", Since: now, Until: now.Add(time.Hour)})
	must(t, err)

	h.SetEntries([]CrontabEntry{uniqueEntry("crontab:2", "backup"), uniqueEntry("crontab:3", "invoices")}, nil)
	h.Silences().MoveTo("new")
	moved := h.Silences().Active()
	require.Len(t, moved, 1, "active silences")
	assert.Equal(t, "crontab:3", moved[0].Match, "entry after the edit")
	assert.Equal(t, "new", moved[0].Node, "node after the deployment")

	_, err = h.Silences().Set(Silence{Match: "crontab:3", Node: "new", Since: now})
	must(t, err)
	if active := h.Silences().Active(); len(active) > 0 {
		t.Errorf("after the end: %+v", active)
	}
}
