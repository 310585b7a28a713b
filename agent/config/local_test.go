package config

import (
	"testing"
	"time"
)

func TestLocalJobsAreNotInTheJobSetID(t *testing.T) {
	shared := yamlFile(oneJob("name: a, command: x, schedule: '@daily'"))
	own := goldenFile{"own.yaml", "defaults: {clusterPolicy: Local}\n" + oneJob("name: b, command: x, schedule: '@daily'")}
	if mustLoad(t, testHost{}, shared).JobSetID != mustLoad(t, testHost{}, shared, own).JobSetID {
		t.Error("a Local job has changed the ID")
	}
}

func TestSplay(t *testing.T) {
	cfg, planned := loadInBothLanguages(t, "clusterPolicy: EveryNode, splay: 10m", "cluster_policy = \"EveryNode\"\nsplay = \"10m\"")
	if cfg.Jobs[0].Splay != 10*time.Minute || planned["splay"] != "10m" {
		t.Errorf("splay %v, planned %v", cfg.Jobs[0].Splay, planned)
	}
	plain := mustLoad(t, testHost{}, yamlFile(oneJob("name: a, command: x, schedule: '@daily', clusterPolicy: EveryNode")))
	if plain.JobSetID == cfg.JobSetID {
		t.Error("splay is not part of the ID")
	}
	leader := mustLoad(t, testHost{}, yamlFile("defaults: {splay: 10m}\n"+oneJob("name: a, command: x, schedule: '* * * * *'")))
	if leader.Jobs[0].Splay != 0 {
		t.Error("a Leader job has inherited splay")
	}
}

func TestInvalidLocalJobsAndSplay(t *testing.T) {
	const first = "limits: {db: 1}\njobs:\n- {name: a, command: x, schedule: '@daily', clusterPolicy: EveryNode}\n"
	for keys, want := range map[string]string{
		"name: b, clusterPolicy: Local, schedule: '@daily', nodes: [x]":       "cannot have nodes",
		"name: b, clusterPolicy: Local, schedule: '@daily', uses: [db]":       "cannot use the shared limit",
		"name: b, clusterPolicy: Local, after: [a]":                           "cannot mix Local",
		"name: a, clusterPolicy: Local, schedule: '@daily'":                   "duplicate job name",
		"name: b, schedule: '@daily', splay: 1m":                              "EveryNode or Local",
		"name: b, clusterPolicy: EveryNode, after: [a], splay: 1m":            "with after cannot have splay",
		"name: b, clusterPolicy: Local, schedule: '@reboot', splay: 1m":       "has no scheduled starts",
		"name: b, clusterPolicy: Local, schedule: '*/25 * * * *', splay: 11m": "which is 10m",
	} {
		_, diags := loadFiles(t, testHost{}, yamlFile(first+"- {command: x, "+keys+"}\n"))
		wantProblem(t, diags.Errors(), want)
	}
	dir := directoryWith(t, map[string]string{"a.yaml": oneJob("name: a, command: x, schedule: '@daily', clusterPolicy: Local")})
	_, _, diags := Pack([]string{dir}, Sources{Host: testHost{}})
	wantProblem(t, diags.Errors(), "cannot be applied")
}
