package agent

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// onLine calls do when a line that is written to it holds the text.
type onLine struct {
	text string
	do   func()
}

func (w onLine) Write(b []byte) (int, error) {
	if bytes.Contains(b, []byte(w.text)) {
		w.do()
	}
	return len(b), nil
}

// A file that changes after it was read, and before what it said is in effect, is read
// again.
func TestChangeMeanwhileIsNoticed(t *testing.T) {
	for when, line := range map[string]string{
		"at the start": "HTTP API listening", "in a reload": "configuration loaded", "in its first reload": "configuration loaded",
	} {
		t.Run(when, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "jobs.yaml")
			write := func(job string) {
				text := "web:\n  listen: ['http://127.0.0.1:0']\n" + strings.ReplaceAll(oneJob, "only", job)
				if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
					t.Error(err)
				}
			}
			if when != "in its first reload" {
				write("early")
			}
			log := onLine{line, sync.OnceFunc(func() { write("written-late") })}
			a, err := New(Options{ConfigDirs: []string{filepath.Dir(file)}, Stdout: log, Stderr: log})
			if err != nil {
				t.Fatal(err)
			}
			defer func() {
				if err := a.Stop(context.Background()); err != nil {
					t.Error(err)
				}
			}()
			if when != "at the start" {
				write("early")
				if err := a.Reload(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			a.reloadIfChanged(t.Context(), false)
			if got := a.config.Load().Jobs[0].Name; got != "written-late" {
				t.Errorf("in effect is the job %q", got)
			}
		})
	}
}

func TestIndirectChangesAreNoticed(t *testing.T) {
	t.Parallel()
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
		testutil.Await(t, "the job "+job+" is loaded", func() bool {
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
	testutil.Await(t, "the missing include is reported", func() bool { return a.loaded.Load().Failure != nil })
	expect("created", write("tmp", "created"), os.Rename(at("tmp"), at("_late.yaml")))
}
