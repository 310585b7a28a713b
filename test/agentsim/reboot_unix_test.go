//go:build unix

package agentsim

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/run"
)

// Leave lets the process continue until the machine loses power.
func (p *process) Leave() (readers []run.Identity, ok bool) { return nil, true }

// startEntry starts a crontab entry that lasts an hour as the victim's only run.
func (f *fleet) startEntry(schedule string) {
	n := f.victim
	f.setOnlyJob(object{"schedule": notDue, "command": "0"})
	n.writeText(crontabFile, fmt.Sprintf("MAILTO=\"\"\nSHELL=%s\n%s %s %s\n", n.file(programFile), schedule, filepath.Base(accountFile), lastsAnHour))
	f.setFile("health.yaml", object{"health": object{"except": []string{"chores:*"}}})
	sleep(time.Second) // A run that starts at the instant of an edit counts for the entry that had the name before.
	n.mustPost("/jobs/chores:job/start", nil)
	sleep(time.Minute)
}

// rebootPatiently waits for the agent to stop, ends all processes and starts the next agent. It returns the wait.
func (n *node) rebootPatiently() time.Duration {
	began := time.Now()
	n.shutDown()
	took := time.Since(began)
	n.crash(false)
	sleep(20 * time.Second)
	n.start()
	return took
}

func TestRebootNeitherAwaitsNorReportsAService(t *testing.T) {
	for name, schedule := range map[string]string{"@reboot": "@reboot", "health.except": notDue} {
		t.Run(name, func(t *testing.T) {
			inPlaces(t, "single voter confined lease", func(f *fleet) {
				f.startEntry(schedule)
				if schedule == "@reboot" {
					f.setFile("health.yaml", object{})
				}
				if took := f.victim.rebootPatiently(); took > 5*time.Second {
					f.t.Errorf("the agent stopped after %s, want no wait", took)
				}
				f.expectOpen(3 * time.Minute)
				f.expectNoMessage()
			})
		})
	}
}

func TestRebootAwaitsOtherEntries(t *testing.T) {
	inPlaces(t, "single", func(f *fleet) {
		f.startEntry(notDue)
		f.setFile("health.yaml", object{})
		if took := f.victim.rebootPatiently(); took < 58*time.Minute {
			f.t.Errorf("the agent stopped after %s, want it to wait for the rest of the hour", took)
		}
	})
}

func TestServiceThatEndsWithoutAnOrderlyRebootIsReported(t *testing.T) {
	for name, end := range map[string]func(*node){
		"power failure":           func(n *node) { n.crash(false) },
		"while no agent is there": func(n *node) { n.shutDown(); n.running.kill() },
	} {
		t.Run(name, func(t *testing.T) {
			inPlaces(t, "single", func(f *fleet) {
				f.startEntry(notDue)
				end(f.victim)
				f.victim.start()
				f.expectOpen(3*time.Minute, "lost a chores:job")
			})
		})
	}
}
