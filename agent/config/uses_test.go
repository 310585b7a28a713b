package config

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

func TestUses(t *testing.T) {
	cfg := mustLoad(t, testHost{}, yamlFile(`
include: [b.hcl]
limits: {net: 100}
defaults: {uses: [net, db]}
jobs:
  - {name: inherits, command: x, schedule: "@daily"}
  - {name: none, command: x, schedule: "@daily", uses: []}
  - {name: ask, approval: true, after: [none]}
dags: [{name: d, tasks: [{id: task, command: x, uses: [db]}]}]
`), goldenFile{"b.hcl", "limits {\n  db = 2\n}\n"})
	db, net := history.Limit{Name: "db", Slots: 2}, history.Limit{Name: "net", Slots: 100}
	for i, want := range [][]history.Limit{{db, net}, nil, nil, {db}} {
		if got := cfg.Jobs[i]; !slices.Equal(got.Uses, want) {
			t.Errorf("%s uses %v, want %v", got.Name, got.Uses, want)
		}
	}
}

func TestUsesInJobSetID(t *testing.T) {
	id := func(limits, uses string) string {
		return idOf(t, "limits: {"+limits+"}\n"+oneJob(plainJob+", uses: ["+uses+"]"))
	}
	if id("a: 1", "") != idOf(t, oneJob(plainJob)) || id("a: 1, b: 2", "a, b") != id("c: 3, b: 2, a: 1", "b, a") {
		t.Error("an unused limit or the order changes the ID")
	}
	if one := id("a: 1", "a"); one == id("a: 2", "a") || one == id("b: 1", "b") {
		t.Error("the name or the slots of a used limit do not change the ID")
	}
}

func TestLimitPerNode(t *testing.T) {
	job := oneJob(plainJob + ", uses: heavy")
	cfg := mustLoad(t, testHost{}, yamlFile("limits: {heavy: {perNode: 3}}\n"+job))
	assert.Equal(t, []history.Limit{{Name: "heavy", Slots: 3, PerNode: true}}, cfg.Jobs[0].Uses, "limits of the job")
	assert.NotEqual(t, idOf(t, "limits: {heavy: 3}\n"+job), cfg.JobSetID, "job-set ID of a shared limit")
	for _, limits := range []string{
		"limits = { heavy = { per_node = 3 } }\n",
		"limits {\n  heavy = { per_node = 3 }\n}\n",
		"limits {\n  heavy {\n    per_node = 3\n  }\n}\n",
	} {
		inHCL := mustLoad(t, testHost{}, yamlFile("include: b.hcl\n"+job), goldenFile{"b.hcl", limits})
		assert.Equal(t, cfg.JobSetID, inHCL.JobSetID, "job-set ID with %s", limits)
	}

	defined, _ := Define(Sources{Inline: []Inline{{"a.yaml", "limits: {heavy: {perNode: 3}}\n" + job}}})
	require.Len(t, defined, 1, "definitions")
	assert.Contains(t, defined[0].Settings, Setting{Key: "uses.heavy", Text: "1 of 3 on each node"}, "settings that plan compares")
}

func TestLimitPerNodeNeedsNoCluster(t *testing.T) {
	for _, policy := range []string{"EveryNode", "Local"} {
		cfg := mustLoad(t, testHost{}, yamlFile("limits: {heavy: {perNode: 3}}\n"+oneJob(plainJob+", uses: heavy, clusterPolicy: "+policy)))
		assert.False(t, cfg.HasClusterJobs(), "a job with the policy %s should not be held with the cluster's jobs", policy)
	}
}

func TestJobCannotUseBothKindsOfLimits(t *testing.T) {
	_, diags := loadFiles(t, testHost{}, yamlFile("limits: {db: 1, heavy: {perNode: 3}}\n"+oneJob(plainJob+", uses: [heavy, db]")))
	wantProblem(t, diags.Errors(), `only one of "heavy" and "db" has perNode`)
}
