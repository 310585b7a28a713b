package agent

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/agent/config"
)

func TestWatchPathsMatch(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	at := func(name string) string { return filepath.Join(root, name) }
	if err := errors.Join(err, os.Mkdir(at("v1"), 0o700), os.Mkdir(at("spool"), 0o700),
		os.Symlink("v1", at("conf")), os.Symlink("..data/linked.yaml", at("linked.yaml")), os.Symlink("loop", at("loop"))); err != nil {
		t.Fatal(err)
	}
	p := newWatchPaths(&config.Config{
		Files:    []string{at("jobs.yaml"), at("linked.yaml"), at("loop"), at("conf"), at("conf/_included.yaml"), at("spool")},
		Crontabs: []string{at("spool")},
	})
	for want, names := range map[bool]string{
		true:  "jobs.yaml linked.yaml ..data conf v1 v1/new.hcl v1/_included.yaml spool/backup",
		false: "agent.log other.yaml jobs.yaml~ ..data_tmp v1/agent.log v1/.new.hcl.swp v1/_unused.yaml",
	} {
		for name := range strings.FieldsSeq(names) {
			if p.match(at(name)) != want {
				t.Errorf("match(%s) is not %v", name, want)
			}
		}
	}
}

func TestIndirectChangesAreNoticed(t *testing.T) {
	a := startAgent(t, "jobs: []\n", "")
	at := func(name string) string { return filepath.Join(a.dir, name) }
	write := func(name, job string) error {
		return os.WriteFile(at(name), []byte(strings.ReplaceAll(oneJob, "only", job)), 0o600)
	}
	expect := func(job string, errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the job "+job+" is loaded", func() bool {
			jobs := a.config.Load().Jobs
			return len(jobs) == 1 && jobs[0].Name == job
		})
	}
	// project updates the directory as Kubernetes updates the volume of a ConfigMap.
	project := func(job string) error {
		return errors.Join(os.Mkdir(at(".."+job), 0o700), write(".."+job+"/jobs.yaml", job),
			os.Symlink(".."+job, at("..data_tmp")), os.Rename(at("..data_tmp"), at("..data")))
	}
	expect("projected", project("projected"), os.Symlink("..data/jobs.yaml", at("tmp")), os.Rename(at("tmp"), at("jobs.yaml")))
	expect("swapped", project("swapped"))
	expect("renamed", write("tmp", "renamed"), os.Rename(at("tmp"), at("jobs.yaml")))

	a.write("jobs.yaml", "include: [_late.yaml]\n")
	eventually(t, "the missing include is reported", func() bool { return a.loaded.Load().Failure != nil })
	expect("created", write("tmp", "created"), os.Rename(at("tmp"), at("_late.yaml")))
}
