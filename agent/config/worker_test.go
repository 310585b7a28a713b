package config

import (
	"slices"
	"strings"
	"testing"
)

func loadWithRole(t *testing.T, role Role, text string) (*Config, Diagnostics) {
	t.Helper()
	cfg, diags := Load(Sources{
		Inline: []Inline{{"a.yaml", text}}, DataDir: t.TempDir(), Host: testHost{},
		Role: func(string) Role { return role },
	})
	requireLoaded(t, cfg, diags)
	return cfg, diags
}

func includedJobs(cfg *Config) string {
	var names []string
	for _, j := range cfg.Jobs {
		if !j.Excluded {
			names = append(names, j.Name)
		}
	}
	return strings.Join(names, " ")
}

const confinedJobs = `
cluster: {nodeName: web7, confined: true}
limits: {db: 1, heavy: {perNode: 1}}
jobs:
- {name: own, command: x, schedule: manual, clusterPolicy: Local}
- {name: every, command: x, schedule: manual, clusterPolicy: EveryNode}
- {name: tagged, command: x, schedule: manual, nodes: [web]}
- {name: step, command: x, after: tagged, nodes: web}
- {name: heavy, command: x, schedule: manual, nodes: [web], uses: heavy}
- {name: anywhere, command: x, schedule: manual, user: absent}
- {name: named, command: x, schedule: manual, nodes: [web7], user: absent}
- {name: limited, command: x, schedule: manual, nodes: [web], uses: db, user: absent}
- {name: before-db, command: x, schedule: manual, nodes: [web], user: absent}
- {name: on-db, command: x, after: [before-db], nodes: [db]}
- {name: before-approval, command: x, schedule: manual, nodes: [web], user: absent}
- {name: approval, approval: true, after: [before-approval], nodes: [web]}
`

func TestConfinedWorkerNeedsOnlyTheAccountsOfItsJobs(t *testing.T) {
	role := Role{Worker: true, Tags: []string{"web"}}
	cfg, diags := loadWithRole(t, role, confinedJobs)
	if got := includedJobs(cfg); got != "own every tagged step heavy" || len(diags) > 0 {
		t.Errorf("it gets %s, with %v", got, diags)
	}
	for _, j := range cfg.Jobs {
		if j.Excluded == j.Matches("web7", role.Tags, true) {
			t.Errorf("the voters disagree about %s", j.Name)
		}
	}
}

func TestWorkerKeepsOnlyItsOwnJobsAfterLeaving(t *testing.T) {
	member, _ := loadWithRole(t, Role{Worker: true, Tags: []string{"web"}}, confinedJobs)
	removed, _ := loadWithRole(t, Role{Worker: true, Left: true}, confinedJobs)
	withoutKey, _ := loadWithRole(t, Role{}, confinedJobs)
	for _, cfg := range []*Config{removed, withoutKey, member.AfterLeaving()} {
		if got := includedJobs(cfg); got != "own" || cfg.JobSetID != member.JobSetID {
			t.Errorf("it gets %s, with the job set %s", got, cfg.JobSetID)
		}
	}
}

func TestTagsOfTheMemberListAreAdded(t *testing.T) {
	const section = "cluster: {nodeName: a, advertise: 'a:1', tags: [own, both]}"
	cfg, _ := loadWithRole(t, Role{Tags: []string{"both", "listed"}}, section)
	if !slices.Equal(cfg.Cluster.Tags, []string{"own", "both", "listed"}) {
		t.Errorf("the tags are %v", cfg.Cluster.Tags)
	}
	long := strings.Repeat("x", 62)
	cfg, diags := loadWithRole(t, Role{Tags: []string{long + "1", long + "2", long + "3", long + "4"}}, section)
	if len(cfg.Cluster.Tags) != 5 || len(diags) != 1 {
		t.Errorf("the tags are %v, with %v", cfg.Cluster.Tags, diags)
	}
}
