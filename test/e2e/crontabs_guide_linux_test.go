package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// guideRow matches a row of the guide's table of common entries. Its groups are the command and the setting.
var guideRow = regexp.MustCompile("(?m)^\\| [^|]+ \\| `([^`]+)` \\| `([^`]+)`")

// commonEntries returns the setting that the guide recommends for each command.
func commonEntries(t *testing.T) map[string]string {
	t.Helper()
	page, err := os.ReadFile("../../website/from-cron.md")
	testutil.Must(t, err)
	_, section, _ := strings.Cut(string(page), "\n### Entries that fail although they work\n")
	section, _, _ = strings.Cut(section, "\n#")
	settings := make(map[string]string)
	for _, row := range guideRow.FindAllStringSubmatch(section, -1) {
		settings[strings.ReplaceAll(row[1], `\|`, "|")] = row[2]
	}
	if len(settings) != 4 {
		t.Fatalf("the guide has the rows %q", settings)
	}
	return settings
}

// Each entry of the guide's table runs twice, in separate crontabs. Only the copy without the setting may fail.
func TestSettingsForCommonCrontabEntries(t *testing.T) {
	testutil.Long(t, "crontab entries fire only once a minute")
	testutil.Root(t)
	t.Parallel()
	dir := t.TempDir()
	crontabs, programs := mkdir(t, 0o755, dir, "cron.d"), mkdir(t, 0o755, dir, "bin")
	write(t, filepath.Join(programs, "tasks"), "#!/bin/sh\necho done\n", 0o755)
	for _, name := range []string{"mirror", "worker"} {
		write(t, filepath.Join(programs, name), "#!/bin/sh\nexec sleep 600\n", 0o755)
	}
	var overrides []string
	for command, setting := range commonEntries(t) {
		plain, overridden := fmt.Sprint("plain", len(overrides)), fmt.Sprint("overridden", len(overrides))
		for _, file := range []string{plain, overridden} {
			text := fmt.Sprintf("MAILTO=\"\"\nHOME=%s\nPATH=%s:/usr/bin:/bin\n* * * * * root %s\n", t.TempDir(), programs, command)
			write(t, filepath.Join(crontabs, file), text, 0o644)
		}
		overrides = append(overrides, fmt.Sprintf("{jobs: ['%s:*'], %s}", overridden, setting))
	}

	a := newAlone(t, testcluster.Options{})
	a.WriteFile("crontabs.yaml", "shutdownTimeout: 1s\ncrontabs: {system: ["+crontabs+"], overrides: ["+strings.Join(overrides, ", ")+"]}\n")
	a.begin()
	testcluster.EventuallyWithin(t, 4*time.Minute, "failures of exactly the entries without a setting", func() error {
		jobs, err := a.Client.AllNodes().Jobs(t.Context())
		if err != nil {
			return err
		}
		jobs = slices.DeleteFunc(jobs, func(j api.Job) bool { return !strings.Contains(j.Name, ":") })
		for _, j := range jobs {
			hasStarted := j.Running || j.LastRun != nil
			failing := j.Health.Condition(api.ConditionFailing) != nil
			if !hasStarted || failing != strings.HasPrefix(j.Name, "plain") {
				return fmt.Errorf("%s: started %t, failing %t", j.Name, hasStarted, failing)
			}
		}
		return testcluster.Expect("entries", len(jobs), 2*len(overrides))
	})
}
