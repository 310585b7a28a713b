package config

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/internal/lists"
)

// teamsDirectory returns a repository whose main file includes a pattern.
func teamsDirectory(t *testing.T, pattern string) string {
	t.Helper()
	job := func(name string) string { return "jobs: [{name: " + name + ", command: x, schedule: manual}]\n" }
	return directoryWith(t, map[string]string{
		"main.yaml":            "include: ['" + pattern + "']\n" + job("main"),
		"teams/README.md":      "",
		"teams/db/jobs.yaml":   "defaults: {nice: 5}\n" + job("db"),
		"teams/db/_draft.yaml": job("draft"),
		"teams/db/notes.txt":   "no jobs",
		"teams/shop/feed.hcl":  "job \"feed\" {\n command = \"x\"\n schedule = \"manual\"\n}\n",
		"deploy/values.yaml":   "replicas: 3",
		".github/ci.yml":       "jobs: {}",
	})
}

func TestIncludePatterns(t *testing.T) {
	t.Parallel()
	for pattern, want := range map[string]string{
		"teams/*/*":       "db feed main",
		"teams/*/*.yaml":  "db main",
		"./*/*/jobs.yaml": "db main",
		"teams/db/_*":     "draft main",
		"*.yaml":          "main",
		"absent/*.yaml":   "main",
	} {
		t.Run(pattern, func(t *testing.T) {
			check := func(jobs []Definition, diags Diagnostics) {
				t.Helper()
				names := lists.Map(jobs, func(d Definition) string { return d.Job.Name })
				if strings.Join(names, " ") != want {
					t.Fatalf("got %q and %v, want %s", names, diags, want)
				}
				if jobs[len(jobs)-1].Job.Nice != 0 {
					t.Error("the including file has inherited a team's defaults")
				}
			}
			dir := teamsDirectory(t, pattern)
			packed, jobs, diags := Pack([]string{dir}, Sources{})
			check(jobs, diags)
			check(packed.Define(Sources{}))

			cfg, diags := Load(Sources{Dirs: []string{dir}, Retain: true})
			if cfg == nil || len(cfg.Jobs) != len(jobs) {
				t.Fatalf("the host loads other jobs: %v", diags)
			}
			check(cfg.Definitions())
		})
	}
}

func TestIncludePatternsAreWatched(t *testing.T) {
	t.Parallel()
	dir := teamsDirectory(t, "teams/*/*.yaml")
	cfg, _ := Load(Sources{Dirs: []string{dir}})
	for _, listed := range []string{"teams", "teams/shop"} {
		if !slices.Contains(cfg.Files, filepath.Join(dir, listed)) {
			t.Errorf("%s is not in %q", listed, cfg.Files)
		}
	}
}

func TestInvalidIncludePatterns(t *testing.T) {
	t.Parallel()
	for pattern, want := range map[string]string{
		"teams/**/*.yaml": "** is not supported",
		"teams/*/[a":      "syntax error in pattern",
		"../*.yaml":       "is not within the directory",
	} {
		t.Run(pattern, func(t *testing.T) {
			_, _, diags := Pack([]string{teamsDirectory(t, pattern)}, Sources{})
			wantProblem(t, diags.Errors(), want)
		})
	}
}

func TestPackNamesWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	_, _, diags := Pack([]string{teamsDirectory(t, "teams/*/*.yaml")}, Sources{})
	got := lists.Map(diags.LeftOut(), func(d Diagnostic) string { return filepath.Base(d.File) })
	if !slices.Equal(got, []string{"_draft.yaml", "feed.hcl"}) || len(diags) != len(got) {
		t.Errorf("got %v", diags)
	}
}
