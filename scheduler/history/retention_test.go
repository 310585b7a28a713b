package history

import (
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func failed(job string, n int) Run {
	run := finished(job, n)
	run.Outcome = Failure
	return run
}

func TestOldRecordsExpireExceptTheNewestAndTheNewestSuccess(t *testing.T) {
	limits := DefaultLimits()
	limits.Age = 24 * time.Hour
	for _, path := range []string{"", filepath.Join(t.TempDir(), "history.db")} {
		synctest.Test(t, func(t *testing.T) {
			<-time.After(time.Until(epoch))
			o := opener{limits: limits, path: path, now: time.Now}
			s := o.open(t)
			for n, run := range []Run{finished("old", 0), finished("old", 3), failed("old", 4), failed("old", 5)} {
				must(t, s.AddRun(run))
				s.AddMissed(Missed{Job: "missed", Firing: epoch.Add(time.Duration(n) * time.Second), At: epoch})
			}
			<-time.After(limits.Age / 2)
			for n := range 2 {
				young := finished("young", n)
				young.FinishedAt = time.Now()
				must(t, s.AddRun(young))
			}
			<-time.After(limits.Age/2 + time.Hour)
			must(t, s.AddRun(finished("other", 0)))
			if path != "" {
				must(t, s.Close())
				s = o.open(t)
			}
			defer s.Close()
			assert.Equal(t, []string{finished("old", 3).ID, failed("old", 5).ID}, ids(s.Runs("old")), "remaining old runs")
			if missed, young := len(s.Missed("missed", 9)), len(s.Runs("young")); missed != 1 || young != 2 {
				t.Errorf("%d old misses and %d young runs are left, want 1 and 2", missed, young)
			}
		})
	}
}

func TestOldAlarmsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(epoch))
		limits := DefaultLimits()
		limits.Age = 24 * time.Hour
		s := NewMemoryWith(limits, time.Now)
		for _, job := range []string{"old", "young"} {
			s.Alarms.Set(Alarm{Job: job, Check: "late", Problem: "p", Resolved: true})
			<-time.After(limits.Age/2 + time.Hour)
		}
		must(t, s.AddRun(finished("other", 0)))
		assert.Empty(t, s.Alarms.Of("old"), "alarms beyond the age limit")
		assert.Len(t, s.Alarms.Of("young"), 1, "alarms within the age limit")
	})
}

func TestFailuresDoNotDisplaceTheNewestSuccess(t *testing.T) {
	s := NewMemoryWith(DefaultLimits(), func() time.Time { return epoch.AddDate(0, 0, 1) })
	must(t, s.AddRun(finished("j", 0)))
	for n := 1; n <= 100; n++ {
		must(t, s.AddRun(failed("j", n)))
	}
	runs := s.Runs("j")
	if runs[0].Outcome != Success || !s.RunsSince("j").Equal(runs[1].FinishedAt) {
		t.Errorf("the oldest run is %+v, and the runs are complete since %s", runs[0], s.RunsSince("j"))
	}
}
