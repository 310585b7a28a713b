package status

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
)

func TestStatusShowsTheKeptFilesOfTheConnectedNode(t *testing.T) {
	p := health.KeptFiles("a", []jobfiles.Kept{{Dir: "/var/cache/copy", Jobs: []string{"backup"}, Files: []string{"db.dump"}}})[0]
	p.SelfReported = true
	assert.Contains(t, hostTroubleText(p.OpenProblem, "a"), "db.dump")
}
