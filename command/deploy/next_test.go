package deploy

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// hourlyJobs returns n jobs, spread over the minutes of an hour.
func hourlyJobs(n int) (jobs []*jobspec.Job) {
	for i := range n {
		j, _ := config.Try([]config.Given{{Key: "schedule", Text: fmt.Sprint(59-i%60, " * * * *")}}, nil)
		j.Name, j.Enabled = fmt.Sprint(i), true
		jobs = append(jobs, j)
	}
	return jobs
}

func TestNextMergesManyJobs(t *testing.T) {
	from := time.Date(2026, 3, 27, 12, 0, 0, 0, time.UTC)
	var got []string
	for _, f := range (firingWindow{from: timetext.Bound{Time: from}, limit: 5}).firings(hourlyJobs(180)) {
		got = append(got, f.At.Format("15:04=")+f.Job)
	}
	if want := "12:01=58 12:01=118 12:01=178 12:02=57 12:02=117"; strings.Join(got, " ") != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
