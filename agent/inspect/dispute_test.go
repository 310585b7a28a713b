package inspect

import (
	"strconv"
	"testing"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
)

func TestNoOutvotedJobAppearsToRun(t *testing.T) {
	for _, count := range []int{1, 200} {
		added := config.JobSums{}
		for i := range count {
			added[strconv.Itoa(i)] = "sum"
		}
		c := newComparison("own", "other", config.Differ(nil, added))
		dispute := health.Dispute{Winners: []string{"b", "c"}, Lacked: c.lacked, Changed: c.changed}
		for job := range added {
			if dispute.About(job) == "" {
				t.Fatalf("job %s of %d appears to run", job, count)
			}
		}
	}
}
