package confine

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// load replaces the jobs, and resolves their names.
func (v *voter) load(now core.Time, jobs ...*jobspec.Job) {
	named := lists.Map(jobs, func(j *jobspec.Job) core.NamedJob { return core.NamedJob{Name: j.Name, RenamedFrom: j.RenamedFrom} })
	v.history.SetNames(v.history.Names().Resolve(named, nil, func(string) bool { return false }, now), "a")
	v.change(func() { v.jobs = jobs })
}

func TestRightsFollowARenamedJob(t *testing.T) {
	v := newVoter(t)
	renamed := &jobspec.Job{Name: "db-backup", RenamedFrom: "backup", ClusterPolicy: election.Leader, Nodes: election.Selector{"web"}}
	v.load(1000, renamed)
	assert.Subset(t, v.Scope("web1").Keys, []string{"backup", "db-backup"}, "keys of the worker that has the job")
	assert.True(t, v.sender("web1").hasRecords("backup"), "the worker should have the records of the former name")
}

func TestNewJobWithAFormerNameGivesNoRightsToTheRenamedJob(t *testing.T) {
	v := newVoter(t)
	renamed := &jobspec.Job{Name: "db-backup", RenamedFrom: "backup", ClusterPolicy: election.Leader, Nodes: election.Selector{"db"}}
	v.load(1000, renamed)
	renamed.RenamedFrom = ""
	v.load(2000, renamed, &jobspec.Job{Name: "backup", ClusterPolicy: election.Leader, Nodes: election.Selector{"web"}})

	keys := v.Scope("web1").Keys
	assert.Contains(t, keys, string(v.history.Names().ID("backup")), "keys of the worker that has the new job")
	assert.NotContains(t, keys, "backup", "keys of the worker that has the new job")
	assert.True(t, v.sender("web1").isForeign("db-backup"), "the renamed job should be foreign")
}

func TestWorkerCannotGiveItsNameToADifferentJob(t *testing.T) {
	scope := ScopeOf([]string{"sitemap", "map"})
	stateNaming := func(id core.JobID) []byte {
		naming := core.Naming{Name: "sitemap", Key: "sitemap", ID: id, At: 1000, Predecessor: "backup", Taken: 1000}
		return core.State{Naming: naming}.Encode("sitemap")
	}
	assert.True(t, allowsValue(scope, "sitemap", stateNaming("map"), stateNaming("map")), "a write that keeps the naming")
	assert.False(t, allowsValue(scope, "sitemap", stateNaming("backup"), stateNaming("map")), "a write that names the predecessor")
}
