package core

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func noStateInUse(string) bool { return false }

// loadFiles resolves the names for a series of configurations, one hour apart. A configuration lists its jobs as NAME or
// NAME<FORMER.
func loadFiles(names Names, start Time, configurations ...string) Names {
	for i, configuration := range configurations {
		var jobs []NamedJob
		for job := range strings.FieldsSeq(configuration) {
			name, former, _ := strings.Cut(job, "<")
			jobs = append(jobs, NamedJob{Name: name, RenamedFrom: former})
		}
		names = names.Resolve(jobs, nil, noStateInUse, start+Time(i+1)*hour)
	}
	return names
}

func TestNamesKeepTheID(t *testing.T) {
	for name, c := range map[string]struct {
		files   []string
		present string
		former  []string
	}{
		"a rename":                        {[]string{"a", "b<a"}, "b", []string{"a"}},
		"the removal of the key":          {[]string{"a", "b<a", "b"}, "b", []string{"a"}},
		"a second rename":                 {[]string{"a", "b<a", "c<b"}, "c", []string{"b", "a"}},
		"a rollback":                      {[]string{"a", "b<a", "a"}, "a", []string{"b"}},
		"a rename back":                   {[]string{"a", "b<a", "a<b"}, "a", []string{"b"}},
		"a rename after a rollback":       {[]string{"a", "b<a", "a", "b<a"}, "b", []string{"a"}},
		"a rollback of the second rename": {[]string{"a", "b<a", "c<b", "b"}, "b", []string{"c", "a"}},
	} {
		t.Run(name, func(t *testing.T) {
			names := loadFiles(Names{}, 0, c.files...)
			assert.Equal(t, JobID("a"), names.ID(c.present), "ID")
			assert.Equal(t, c.present, names.Name("a"), "present name")
			assert.Equal(t, c.former, names.Former(c.present), "former names")
			assert.Equal(t, names, NewNames(names.All()), "names after a restart")
		})
	}
}

func TestFormerNameBesideItsSuccessorIsANewJob(t *testing.T) {
	names := loadFiles(Names{}, 0, "a", "b<a", "b", "a b")
	assert.Equal(t, JobID("a"), names.ID("b"), "ID of the renamed job")
	assert.NotEqual(t, JobID("a"), names.ID("a"), "ID of the new job")
	assert.Equal(t, "b", names.Present("a", hour), "job of a record from before the rename")
	assert.Equal(t, "a", names.Present("a", 5*hour), "job of a record of the new job")
	assert.Empty(t, names.Former("a"), "former names of the new job")
}

func TestNewNodeLearnsTheIDFromTheStates(t *testing.T) {
	stored := loadFiles(Names{}, 0, "a", "b<a", "c<b").Stored("a")
	for _, file := range []string{"c", "c<b", "b", "b<a"} {
		name, former, _ := strings.Cut(file, "<")
		names := loadFiles(Names{}, 10*hour, file).Resolve([]NamedJob{{Name: name, RenamedFrom: former}}, stored, noStateInUse, 12*hour)
		assert.Equal(t, JobID("a"), names.ID(name), "ID on a node with the file %s", file)
		assert.Equal(t, name, names.Name("a"), "name on a node with the file %s", file)
	}
}

func TestJobThatRunsUnderItsNewNameKeepsThatState(t *testing.T) {
	names := Names{}.Resolve([]NamedJob{{Name: "b", RenamedFrom: "a"}}, nil, func(name string) bool { return name == "b" }, hour)
	require.Equal(t, JobID("b"), names.ID("b"), "ID")
	assert.Equal(t, "b", names.Present("a", 0), "job of the records with the former name")
	assert.Equal(t, "a", names.First("b"), "name that identifies the alerts")
}

// During a downgrade, version 0.10 creates a state under the job's present name.
func TestJobWithANewStateKeepsAllFormerNames(t *testing.T) {
	for name, c := range map[string]struct {
		files  []string
		job    NamedJob
		former []string
		first  string
	}{
		"a second rename":                    {[]string{"a", "b<a", "c<b"}, NamedJob{Name: "c", RenamedFrom: "b"}, []string{"b", "a"}, "c"},
		"a node that loaded the rename late": {[]string{"a", "b<a", "a", "b<a"}, NamedJob{Name: "b", RenamedFrom: "a"}, []string{"a"}, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			names := loadFiles(Names{}, 0, c.files...)
			stored := names.Stored("a")
			hasState := func(name string) bool { return name == c.job.Name }
			for _, now := range []Time{10 * hour, 11 * hour} { // The old states still have the old namings.
				names = names.Resolve([]NamedJob{c.job}, stored, hasState, now)
				assert.Equal(t, JobID(c.job.Name), names.ID("a"), "ID of the first name")
				assert.ElementsMatch(t, c.former, names.Former(c.job.Name), "former names")
				assert.Equal(t, c.first, names.First(c.job.Name), "name that identifies the alerts")
			}
		})
	}
}

func TestJobWithANewStateLeavesOtherJobsTheirNames(t *testing.T) {
	for name, c := range map[string]struct{ files, states []string }{
		"a new job has the name": {[]string{"a", "b<a", "c<b", "a c"}, []string{"c"}},
		"the name has a state":   {[]string{"a", "b<a", "a", "b<a", "c<b"}, []string{"a", "c"}},
	} {
		t.Run(name, func(t *testing.T) {
			names := loadFiles(Names{}, 0, c.files...)
			before := names.ID("a")
			hasState := func(name string) bool { return slices.Contains(c.states, name) }
			names = names.Resolve([]NamedJob{{Name: "c", RenamedFrom: "b"}}, nil, hasState, 10*hour)
			assert.Equal(t, JobID("c"), names.ID("b"), "ID of the former name")
			assert.Equal(t, before, names.ID("a"), "ID of the other job")
		})
	}
}

func TestRenamedJobTakesOnlyTheNameOfADeletedJob(t *testing.T) {
	for name, c := range map[string]struct {
		files, states []string
		hasRecords    bool
	}{
		"both jobs have a schedule":   {[]string{"a b"}, []string{"a", "b"}, false},
		"the job was deleted earlier": {[]string{"a b", "a"}, []string{"a"}, true},
		"the jobs have no schedule":   {[]string{"a b"}, nil, true},
		"the deleted job was renamed": {[]string{"a x", "a b<x"}, []string{"a", "x"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			names := loadFiles(Names{}, 0, c.files...)
			job := NamedJob{Name: "b", RenamedFrom: "a", HasRecords: func() bool { return c.hasRecords }}
			hasState := func(name string) bool { return slices.Contains(c.states, name) }
			for _, now := range []Time{10 * hour, 11 * hour} {
				names = names.Resolve([]NamedJob{job}, nil, hasState, now)
			}
			onNewNode := Names{}.Resolve([]NamedJob{{Name: "b"}}, names.Stored("a"), noStateInUse, 12*hour)

			for _, names := range []Names{names, onNewNode} {
				assert.Equal(t, JobID("a"), names.ID("b"), "ID of the renamed job")
				assert.Equal(t, "b", names.Present("a", hour), "job of an old record of the renamed job")
				assert.Equal(t, "b", names.Present("b", 11*hour), "job of a new record")
				assert.Equal(t, "b~old", names.Present("b", 3*hour), "job of a record of the deleted job")
			}
		})
	}
}
