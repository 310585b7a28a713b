//go:build unix

package agentsim

import (
	"net/http"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// withoutDataDir runs a script on agents that have no dataDir, and that kill their runs soon after a stop signal.
func withoutDataDir(t *testing.T, s setup, script func(*fleet)) {
	s.volatile = true
	playFleet(t, place{setup: s}, func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		f.setFile("stop.yaml", object{"shutdownTimeout": "2s"})
		sleep(30 * time.Second) // the runs of the earlier jobs end
		script(f)
	})
}

func TestAgentWithoutADataDirReportsBeforeItExits(t *testing.T) {
	runWith := func(keys object) func(*fleet) {
		return func(f *fleet) {
			f.setOnlyJob(edited(object{"schedule": notDue}, keys))
			f.victim.mustPost("/jobs/j/start", nil)
		}
	}
	retry := object{"maximumRetries": 3, "initialDelay": 600, "maximumDelay": 600, "backoffMultiplier": 1}
	for name, test := range map[string]struct {
		prepare  func(*fleet)
		messages int
	}{
		"success":        {runWith(object{"command": "0"}), 0},
		"failure":        {runWith(object{"command": failsSoon}), 1},
		"kill":           {runWith(object{"command": lastsAnHour}), 1},
		"killed service": {runWith(object{"command": lastsAnHour, "schedule": "@reboot"}), 0},
		"retry is lost":  {runWith(object{"command": failsSoon, "onFailure": object{"retry": retry}}), 1},
		"reported before": {func(f *fleet) {
			f.failOnce()
			f.expectTitles(time.Minute, "Job j failed")
		}, 1},
		"silenced": {func(f *fleet) {
			f.victim.mustPost("/silence", api.SilenceRequest{Match: "j"})
			f.failOnce()
		}, 0},
		"undelivered": {func(f *fleet) {
			f.victim.running.webhookError.Store(http.StatusBadGateway)
			f.failOnce()
			f.expectTitles(90 * time.Second)
			f.victim.running.webhookError.Store(0)
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withoutDataDir(t, setup{size: 1}, func(f *fleet) {
				test.prepare(f)
				sleep(3 * time.Second)
				f.victim.shutDown()
				if sent := f.received("onProblem"); len(sent) != test.messages {
					f.t.Errorf("sent %v, want %d messages", sent, test.messages)
				}
			})
		})
	}
}

func TestKillOnAPodIsReportedOnce(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	for _, isLastPod := range []bool{false, true} {
		withoutDataDir(t, setup{size: 3, leases: true}, func(f *fleet) {
			if isLastPod {
				f.spare.shutDown()
				f.hosts = f.hosts[:1]
			}
			f.runOnlyJob(lastsAnHour)
			sleep(3 * time.Second)
			f.victim.shutDown()
			atExit := len(f.received("onProblem"))
			f.victim.start()
			sleep(2 * time.Minute)
			if sent := f.received("onProblem"); len(sent) != 1 || (atExit == 1) != isLastPod {
				f.t.Errorf("last pod %t: sent %v, of which %d at the exit", isLastPod, sent, atExit)
			}
		})
	}
}
