package boot

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestRebootJobsRunOncePerBoot(t *testing.T) {
	path := filepath.Join(t.TempDir(), "data", "reboot")
	log := hclog.NewNullLogger()
	start := func(boot string, roots ...string) map[string]bool {
		ran, stop := record{path: path, boot: boot}.ran(log, roots)
		stop()
		return ran
	}
	if ran := start("one", "/a"); ran["/a"] {
		t.Error("the first start of a boot runs nothing")
	}
	if ran := start("one", "/a", "/b"); !ran["/a"] || ran["/b"] {
		t.Errorf("the second start takes %v for done", ran)
	}
	if ran := start("one", "/b"); !ran["/b"] {
		t.Error("a path that was added is not recorded")
	}
	if ran := start("two", "/a", "/b"); ran["/a"] || ran["/b"] {
		t.Errorf("after another boot %v is taken for done", ran)
	}
	if ran := start("", "/a"); ran["/a"] {
		t.Error("a start in a container does not count as a boot")
	}
	if err := os.WriteFile(path, []byte("\x00garbage"), 0o600); err != nil {
		t.Fatal(err)
	}
	if ran := start("two", "/a"); ran["/a"] {
		t.Error("a damaged record counts")
	}
	if ran := start("two", "/a"); !ran["/a"] {
		t.Error("a damaged record is not replaced")
	}
}

func TestCronHasRunRebootJobs(t *testing.T) {
	mark := filepath.Join(t.TempDir(), "crond.reboot")
	if err := os.WriteFile(mark, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	defer func(old []string) { cronRan = old }(cronRan)
	cronRan = []string{mark}
	ran, _ := record{path: filepath.Join(t.TempDir(), "reboot"), boot: "one"}.ran(hclog.NewNullLogger(), []string{"/etc/cron.d", "/srv/cron.d"})
	if !ran["/etc/cron.d"] || ran["/srv/cron.d"] {
		t.Errorf("taken for done: %v", ran)
	}
}

func TestRecordIsWrittenLater(t *testing.T) {
	r, log, roots := record{path: t.TempDir(), boot: "one"}, hclog.NewNullLogger(), []string{"/a"} // a folder is in the way
	_, stop := r.ran(log, roots)
	if err := os.Remove(r.path); err != nil {
		t.Fatal(err)
	}
	stop()
	if ran, _ := r.ran(log, roots); !ran["/a"] {
		t.Error("the jobs would run again")
	}
}

func TestRebootJobsAreNotRepeatedInANewDataDir(t *testing.T) {
	former := filepath.Join(t.TempDir(), "reboot")
	record{path: former, boot: "one"}.ran(hclog.NewNullLogger(), []string{"/a"})
	ran, _ := record{path: filepath.Join(t.TempDir(), "reboot"), boot: "one", former: former}.ran(hclog.NewNullLogger(), []string{"/a"})
	if !ran["/a"] {
		t.Error("the record of the agent without a data directory is ignored")
	}
}
