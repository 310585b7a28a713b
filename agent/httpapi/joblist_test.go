package httpapi

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// runsOf is a history that has the runs of a few jobs.
type runsOf struct {
	History
	byJob map[string][]history.Run
}

func (r runsOf) RunsVersion(job string) [4]uint64 { return [4]uint64{uint64(len(r.byJob[job]))} }
func (r runsOf) RecentRuns(job string, n int) []history.Run {
	return slices.Clone(r.byJob[job][max(0, len(r.byJob[job])-n):])
}

// After any change, the cached list equals a fresh encoding.
func TestJobListIsWhatEncodingGives(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		list, runs := &jobList{}, runsOf{byJob: map[string][]history.Run{}}
		now := time.Unix(1_700_000_000, 0).UTC()
		text := rapid.OneOf(rapid.String(), rapid.Just(`x","running":false,"scheduled_in":null`))
		draw := func(name string) *scheduler.Job {
			return &scheduler.Job{
				Name: name, Enabled: rapid.Bool().Draw(t, "enabled"), ScheduleText: text.Draw(t, "schedule"),
				Command: scheduler.Command{Line: text.Draw(t, "command")}, Timezone: text.Draw(t, "zone"), ClusterPolicy: election.Leader,
			}
		}
		var jobs []scheduler.JobStatus
		for i := range rapid.IntRange(0, 4).Draw(t, "jobs") {
			jobs = append(jobs, scheduler.JobStatus{Job: draw(fmt.Sprint("job-", i))})
		}
		elect := false
		for range rapid.IntRange(1, 12).Draw(t, "steps") {
			now = now.Add(time.Duration(rapid.IntRange(0, 1_000_000).Draw(t, "passed")) * time.Microsecond)
			if len(jobs) > 0 {
				i := rapid.IntRange(0, len(jobs)-1).Draw(t, "which")
				j := &jobs[i]
				switch rapid.IntRange(0, 7).Draw(t, "what") {
				case 0:
					j.Running, j.PIDs = true, rapid.SliceOfN(rapid.IntRange(1, 1<<22), 0, 3).Draw(t, "pids")
				case 1:
					j.Running, j.PIDs = false, nil
					run := history.Run{ID: fmt.Sprint(j.Job.Name, "#", len(runs.byJob[j.Job.Name])), Outcome: history.Success, StartedAt: now.Add(-time.Second), FinishedAt: now, FailReason: text.Draw(t, "reason")}
					runs.byJob[j.Job.Name] = append(runs.byJob[j.Job.Name], run)
					j.LastRun = &run
				case 2:
					j.NextAt = now.Add(time.Duration(rapid.Int64Range(-1, 1<<30).Draw(t, "next")) * time.Microsecond)
				case 3:
					j.Pause = &history.Pause{Job: j.Job.Name, Since: now, Note: text.Draw(t, "note")}
				case 4:
					j.Pause = nil
				case 5:
					j.Job = draw(j.Job.Name) // a reload
				case 6:
					jobs = slices.Delete(jobs, i, i+1)
				case 7:
					elect = !elect
				}
			}
			got, err := list.encode(jobs, now, elect, nil, jobRuns{History: runs})
			if err != nil {
				t.Fatal(err)
			}
			all := make([]api.Job, len(jobs))
			for i, j := range jobs {
				all[i] = apiJob(j, now, elect, nil, jobRuns{History: runs})
			}
			want, err := api.Marshal(all)
			if err != nil {
				t.Fatal(err)
			}
			if string(got) != string(want) {
				t.Fatalf("got\n%s\nwant\n%s", got, want)
			}
		}
	})
}
