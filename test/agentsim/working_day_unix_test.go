//go:build unix

package agentsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// A fleet is ready on Saturday 1 January 2000 at 01:00 UTC, which is Friday at 20:00 in New York. The jobs are due on
// Saturday at 20:10 there.
func TestEditOfWorkingDay(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		t.Run(fmt.Sprint("restarts=", restarts), func(t *testing.T) {
			term := newTerminal(t)
			inPlaces(t, "single voter", func(f *fleet) { f.editWorkingDay(restarts, term) })
		})
	}
}

func (f *fleet) editWorkingDay(restarts bool, term *terminal) {
	friday := time.Date(2000, time.January, 1, 1, 10, 0, 0, time.UTC)
	jobs := func(moved, unmoved string) object {
		job := object{"schedule": "10 20 1 * *", "timezone": "America/New_York", "command": "0", "onMissed": "run-all"}
		return object{"jobs": []object{edited(job, object{"name": moved, "workingDay": "previous"}), edited(job, object{"name": unmoved})}}
	}
	whileDown := func(do func()) {
		for _, n := range f.hosts {
			n.shutDown()
		}
		do()
		for _, n := range f.hosts {
			n.start()
		}
	}
	f.loadOnAll(jobs("early", "late"))
	sleep(time.Until(friday.Add(time.Minute)))
	if restarts {
		whileDown(func() {
			for _, n := range f.hosts {
				n.write("jobs.yaml", jobs("late", "early"))
			}
		})
	} else {
		f.loadOnAll(jobs("late", "early"))
	}
	sleep(2 * time.Minute)
	whileDown(func() { sleep(time.Until(friday.Add(day - 2*time.Minute))) })
	sleep(10 * time.Minute)

	assert.Len(f.t, f.processesOf("early"), 1, "runs of the job that ran on Friday")
	assert.Empty(f.t, f.processesOf("late"), "runs of the job that moved into the past")
	for job, want := range map[string]string{"early": "already due on its former day", "late": "a time that had already passed"} {
		assert.Contains(f.t, term.run(f.victim, "yacron2 why "+job).output, want, "explanation of %s", job)
	}
	assert.Contains(f.t, term.run(f.victim, "yacron2 status").output, "yacron2 repair late -from", "advice of status")
	assert.Contains(f.t, term.run(f.victim, "yacron2 audit -from 2000-01-01").output, "none is unaccounted, and none ran twice", "audit")
}

// The job is due on Tuesday at 12:00. On Monday afternoon, somebody adds Tuesday to the holidays, and takes that back.
func TestHolidayThatIsTakenBackKeepsItsFiring(t *testing.T) {
	monday := time.Date(2000, time.January, 3, 15, 0, 0, 0, time.UTC)
	for _, restarts := range []bool{false, true} {
		t.Run(fmt.Sprint("restarts=", restarts), func(t *testing.T) {
			inPlaces(t, "single", func(f *fleet) {
				load := func(holidays ...string) {
					job := object{"name": "pay", "schedule": "0 12 4 * *", "command": "0", "workingDay": "previous", "except": holidays}
					f.loadOnAll(object{"jobs": []object{job}})
					sleep(time.Minute)
				}
				waitUntil := func(at time.Time) {
					f.victim.shutDown()
					sleep(time.Until(at))
					f.victim.start()
					sleep(time.Minute)
				}
				load("2000-12-24")
				waitUntil(monday)
				load("2000-12-24", "2000-01-04")
				load("2000-12-25", "2000-01-04")
				if restarts {
					f.victim.shutDown()
					f.victim.write("jobs.yaml", object{"jobs": []object{{"name": "pay", "schedule": "0 12 4 * *", "command": "0", "workingDay": "previous"}}})
					f.victim.start()
					sleep(time.Minute)
				} else {
					load("2000-12-25")
				}
				waitUntil(monday.Add(21*time.Hour - 2*time.Minute))
				sleep(10 * time.Minute)
				assert.Len(f.t, f.processesOf("pay"), 1, "runs")
			})
		})
	}
}
