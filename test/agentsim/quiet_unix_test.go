//go:build unix

package agentsim

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	week  = 7 * day
	month = 30 * day
)

// healthyJob is a job that does what its owner expects of it.
type healthyJob struct {
	keys  object
	lasts time.Duration // on average; a run takes from 70% to 130% of this
	// onSunday replaces lasts once a week.
	onSunday time.Duration
	// stumbles is the number of attempts that fail before one succeeds.
	stumbles int
	fromDay  int // on which it is first deployed
}

var healthyJobs = map[string]healthyJob{
	"poll":    {keys: object{"schedule": "*/10 * * * *", "concurrencyPolicy": "Forbid"}, lasts: 20 * time.Second},
	"mirror":  {keys: object{"schedule": "*/20 0-5 * * *", "concurrencyPolicy": "Forbid"}, lasts: 45 * time.Minute},
	"office":  {keys: object{"schedule": "0 9-17 * * 1-5", "timezone": "Europe/Berlin", "clusterPolicy": prefer}, lasts: time.Minute},
	"rotate":  {keys: object{"schedule": "0 0 * * *", "clusterPolicy": everyNode, "splay": 3600}, lasts: time.Minute},
	"rates":   {keys: object{"schedule": "0 4-8 * * *", "onFailure": retries(3, 600)}, lasts: time.Minute, stumbles: 2},
	"weekly":  {keys: object{"schedule": "0 6 * * 1", "executionTimeout": 6 * 3600}, lasts: 2 * time.Hour},
	"monthly": {keys: object{"schedule": "0 3 15 * *"}, lasts: 5 * time.Hour},
	"export":  {keys: object{"schedule": "0 16-20 * * *", "concurrencyPolicy": "Forbid"}, lasts: 90 * time.Minute, fromDay: 10},
	"worker":  {keys: object{"schedule": "*/10 * * * *", "concurrencyPolicy": "Forbid"}, lasts: 5 * week},

	// These services are restarted after each reboot. The consumer also exits with 0 every few hours, and is in health.except.
	"tunnel":   {keys: object{"schedule": "@reboot", "clusterPolicy": everyNode}, lasts: 5 * week},
	"consumer": {keys: object{"schedule": "*/10 * * * *", "concurrencyPolicy": "Forbid"}, lasts: 5 * time.Hour},

	"backup": {keys: object{"schedule": "0 2 * * *", "uses": []string{limit}}, lasts: 10 * time.Minute, onSunday: 4 * time.Hour},
	"verify": {keys: object{"after": []string{"backup"}}, lasts: 5 * time.Minute, onSunday: time.Hour},
	"vacuum": {keys: object{"schedule": "30 2 * * *", "uses": []string{limit}}, lasts: 15 * time.Minute},
	// This job waits behind the backup and the vacuum for much longer than its interval.
	"reindex": {keys: object{"schedule": "*/10 * * * *", "uses": []string{limit}, "concurrencyPolicy": "Forbid"}, lasts: 30 * time.Second},
	// This backup takes longer than its interval once a week.
	"snapshot": {keys: object{"schedule": "0 0-6 * * *", "concurrencyPolicy": "Forbid"}, lasts: 3 * time.Minute, onSunday: 150 * time.Minute},

	"build":   {keys: object{"schedule": "0 18 * * 1-5"}, lasts: 20 * time.Minute},
	"release": {keys: object{"after": []string{"build"}, "approval": true}}, // waits over the weekend
	"publish": {keys: object{"after": []string{"release"}}, lasts: 2 * time.Minute},
}

func behaveHealthily(a attempt) (milliseconds, failsOneIn uint32) {
	j := healthyJobs[a.job]
	if j.onSunday > 0 && a.firing.Weekday() == time.Sunday {
		j.lasts = j.onSunday
	}
	if a.number <= j.stumbles {
		failsOneIn = 1
	}
	percent := 70 + crc32.ChecksumIEEE(fmt.Append(nil, a))%61
	return uint32(j.lasts.Milliseconds()/100) * percent, failsOneIn
}

// TestQuietMonth runs healthy jobs with deployments, restarts and pauses. In the first week, the agent learns how long
// the jobs take. After that, it must not show or send any problem.
func TestQuietMonth(t *testing.T) {
	testutil.Long(t, "it simulates a month")
	playHealthyJobs(t, setup{size: 1}, week, month)
}

// TestQuietCluster does the same with rolling restarts. A month of gossip takes an hour to simulate, so unless
// YACRON2_QUIET_MONTH is set, the test ends after the first restarts. No job is slower than usual until then.
func TestQuietCluster(t *testing.T) {
	testutil.Long(t, "it simulates half a day")
	from, to := time.Duration(0), 13*time.Hour
	if os.Getenv("YACRON2_QUIET_MONTH") != "" {
		from, to = week, month
	}
	playHealthyJobs(t, setup{size: 3}, from, to)
}

// playHealthyJobs expects no problem in a period, after which the job "poll" hangs. The simulated time begins on a Saturday at 01:00.
func playHealthyJobs(t *testing.T, s setup, from, to time.Duration) {
	s.scripted = true
	play(t, s, 1, func(w *world) {
		w.behave = func(a attempt) (milliseconds, failsOneIn uint32) {
			if a.job == "poll" && a.firing.Sub(w.began) > to {
				return uint32(day.Milliseconds()), 0
			}
			return behaveHealthily(a)
		}
		sleep(time.Minute) // No firing is due while the nodes connect.
		for _, n := range w.nodes {
			n.write("problems.yaml", object{"onProblem": hook(), "health": object{"except": []string{"consumer"}}})
			n.writeHealthyJobs()
			n.start()
		}
		shown := make(map[string]bool)
		for time.Since(w.began) < to {
			sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)))
			if w.followRoutine(); time.Since(w.began) < from {
				continue
			}
			for _, p := range get[[]api.OpenProblem](pick(w, w.nodes...), "/problems") {
				if !p.RetryAhead && !shown[p.Key] {
					shown[p.Key] = true
					w.t.Errorf("%s: status shows %q: %s", time.Now().UTC().Format(time.ANSIC), p.Key, p.Cause)
				}
			}
		}
		for _, r := range w.received("onProblem") {
			if r.at.Sub(w.began) >= from {
				w.t.Errorf("%s: %s has sent %q", r.at.UTC().Format(time.ANSIC), r.from, summaries(r.Problems))
			}
		}
		w.expectAlertForHangingJob()
	})
}

// followRoutine does what the operators do in the present minute.
func (w *world) followRoutine() {
	switch now := time.Now().UTC(); now.Format("15:04") {
	case "09:33":
		if now.Weekday() != time.Saturday && now.Weekday() != time.Sunday && w.today() > 2 {
			pick(w, w.nodes...).mustPost("/jobs/release/decision", api.DecisionRequest{Decision: api.Approve})
		}
	case "07:04", "17:14":
		for _, n := range w.nodes {
			n.writeHealthyJobs()
			testutil.Must(w.t, n.reload())
			sleep(10 * time.Second)
		}
	case "10:33":
		pick(w, w.nodes...).mustPost("/jobs/poll/pause?scope=cluster", api.PauseRequest{Seconds: new(time.Hour.Seconds())})
	case "13:03":
		for _, n := range w.nodes {
			n.reboot()
		}
	}
}

// reboot stops the agent like a service manager, which ends the services, and starts it two minutes later.
func (n *node) reboot() {
	ctx, cancel := context.WithTimeout(n.over, 30*time.Second)
	defer cancel()
	n.running.stop(ctx)
	sleep(2 * time.Minute)
	n.start()
	sleep(time.Minute)
}

// expectAlertForHangingJob shows that the agents would have reported a problem.
func (w *world) expectAlertForHangingJob() {
	before := len(w.received("onProblem"))
	sleep(35 * time.Minute)
	sent := w.received("onProblem")[before:]
	require.Len(w.t, sent, 1, "messages after the job began to hang")
	require.Len(w.t, sent[0].Problems, 1, "problems in the message")
	assert.Equal(w.t, "poll", sent[0].Problems[0].Job, "reported job")
}

func (w *world) today() int { return int(time.Since(w.began) / day) }

// writeHealthyJobs writes the jobs of today. Each deployment changes all commands.
func (n *node) writeHealthyJobs() {
	var jobs []object
	for _, name := range slices.Sorted(maps.Keys(healthyJobs)) {
		keys := maps.Clone(healthyJobs[name].keys)
		keys["name"] = name
		if keys["approval"] == nil {
			keys["command"] = fmt.Sprint("version-", time.Since(n.began).Truncate(time.Hour))
		}
		if n.today() >= healthyJobs[name].fromDay {
			jobs = append(jobs, keys)
		}
	}
	n.write("jobs.yaml", object{"jobs": jobs, "limits": object{limit: 1}})
}
