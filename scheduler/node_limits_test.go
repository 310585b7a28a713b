package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestEveryNodeExplainsAWaitForTheLimitOfAHost(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		heavy := func(j *jobspec.Job) { j.Uses = []history.Limit{{Name: "heavy", Slots: 1, PerNode: true}} }
		for _, h := range c.nodes() {
			h.runner.behave = func(string, int) behaviour { return behaviour{lasts: 10 * time.Minute} }
		}
		c.begin(
			testJob(t, "export", everyHour, onNode("b"), heavy), testJob(t, "import", everyHour, onNode("b"), heavy),
			testJob(t, "report", everyHour, onNode("c"), heavy),
		)
		wait(65 * time.Minute)
		assert.Len(t, c.c.firings("report"), 1, "starts on the other host")
		for _, h := range c.nodes() {
			status, _ := h.Job("import")
			assert.Equal(t, "waiting for a slot of limit heavy on b, in use by export", status.Waiting, "the wait as %s shows it", h.node())
		}
		wait(10 * time.Minute)
		assert.Len(t, c.b.firings("import"), 1, "starts after the slot is free")
	})
}
