package config

import (
	"slices"
	"testing"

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
