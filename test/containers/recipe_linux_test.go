package containers

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// The images have only BusyBox, so these scripts stand in for the programs of the recipe.
const (
	phpScript    = "#!/bin/sh\necho \"php $* as $(id -u)\"\n"
	pgDumpScript = "#!/bin/sh\necho \"pg_dump $*\"\ntest -e /shared/database-is-up\n"
)

// composeRecipe returns the configuration in the manual's recipe for a Compose project. Its jobs run only on request.
func composeRecipe(t *testing.T) string {
	page, err := os.ReadFile("../../website/recipes.md")
	require.NoError(t, err)
	_, recipe, found := strings.Cut(string(page), "# /etc/yacron2.d/cloud.yaml\n")
	require.True(t, found, "the page should have the recipe")
	recipe, _, _ = strings.Cut(recipe, "```")
	return regexp.MustCompile(`schedule: .*`).ReplaceAllString(recipe, `schedule: "0 0 1 1 * 2099"`)
}

func testComposeRecipe(t *testing.T, e *engine) {
	a := newAgent(t, e, " []")
	alerts, url := webhooktest.NewNtfy(t)
	urlFile := writeFile(t, a.dir+"/notify-url", url)
	adapt := strings.NewReplacer("/etc/yacron2/notify-url", urlFile, "www-data", "33") // The images have no accounts.
	writeFile(t, a.dir+"/config/cloud.yaml", adapt.Replace(composeRecipe(t)))

	for name, script := range map[string]string{"php": phpScript, "pg_dump": pgDumpScript} {
		require.NoError(t, os.Chmod(writeFile(t, a.dir+"/bin/"+name, script), 0o755))
	}
	oldDump := writeFile(t, a.dir+"/backup/cloud-old.dump", "")
	require.NoError(t, os.Chtimes(oldDump, time.Time{}, time.Now().AddDate(0, -1, 0)))
	binds := append(a.binds(), a.dir+"/bin:/of/image", a.dir+"/backup:/backup")
	e.deploy(t, service{name: "cloud-app-1", replica: "cloud/app/1", binds: binds})
	e.deploy(t, service{name: "cloud-db-1", replica: "cloud/db/1", binds: binds, env: []string{"POSTGRES_USER=admin", "POSTGRES_DB=files"}})
	dumps := func() []string {
		paths, _ := filepath.Glob(a.dir + "/backup/*.dump")
		return paths
	}

	a.start()
	a.must("report", "test")
	assert.Equal(t, 1, alerts.Count(), "test alerts")
	a.prints("cloud-cron", "php -f /var/www/html/cron.php as 33")

	a.fails("cloud-dump", "exited with code 1")
	assert.Equal(t, []string{oldDump}, dumps(), "dumps after a failure")

	a.touch("database-is-up")
	a.must("run", "-wait", "cloud-dump")
	require.Len(t, dumps(), 1, "dumps after a success")
	dump, err := os.ReadFile(dumps()[0])
	require.NoError(t, err)
	assert.Equal(t, "pg_dump --username=admin --format=custom files\n", string(dump), "the new dump")
}
