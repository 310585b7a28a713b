package replication

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

func TestPatternsDoNotDisplaceOtherPauses(t *testing.T) {
	const limit = 12 << 10
	mine := func(job string) bool { return strings.HasPrefix(job, "mine") }
	for name, tt := range map[string]struct {
		owns func(string) bool
		over bool
		next string // can still be paused
	}{
		"pauses of an operator":      {nil, false, "*"},
		"pauses of a limited token":  {mine, false, "other"},
		"resumes of a limited token": {mine, true, "other"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &pauses{db: history.NewMemory()}
			decide := func(job string, over bool, owns func(string) bool) error {
				p := history.Pause{Job: job, Pattern: strings.Contains(job, "*"), Since: time.Now()}
				_, err := s.decide(history.ClusterPause{Pause: p, Over: over}, owns, limit)
				return err
			}
			if err := errors.Join(decide("paused", false, nil), decide("resumed", true, nil), decide("mine*", false, tt.owns)); err != nil {
				t.Fatal(err)
			}
			var last error
			for i := range 100 {
				last = decide("mine**"+strings.Repeat("*", i), tt.over, tt.owns)
			}
			if !errors.Is(last, history.ErrTooManyPauses) {
				t.Errorf("the last pattern: %v", last)
			}
			if err := errors.Join(decide(tt.next, false, nil), decide("mine*", true, tt.owns)); err != nil {
				t.Error(err)
			}
			for _, job := range []string{"paused", "resumed", tt.next} {
				if !slices.ContainsFunc(s.within(limit, limit), func(p history.ClusterPause) bool { return p.Job == job }) {
					t.Errorf("a message lacks %s", job)
				}
			}
		})
	}
}
