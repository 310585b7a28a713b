package config

import (
	"os"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWarningAboutAVariableOfTheService(t *testing.T) {
	t.Setenv("CACHE_DIRECTORY", "/var/cache/yacron2")
	for name, c := range map[string]struct {
		service int
		keys    string
		warns   bool
	}{
		"line":             {os.Getpid(), `command: 'cd "$CACHE_DIRECTORY"'`, true},
		"list":             {os.Getpid(), `command: [sh, -c, 'cd ${CACHE_DIRECTORY}']`, true},
		"longer name":      {os.Getpid(), `command: 'cd $CACHE_DIRECTORY_2'`, false},
		"set by the job":   {os.Getpid(), `command: 'cd $CACHE_DIRECTORY', environment: [{key: CACHE_DIRECTORY, value: /x}]`, false},
		"no agent service": {os.Getppid(), `command: 'cd $CACHE_DIRECTORY'`, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("SYSTEMD_EXEC_PID", strconv.Itoa(c.service))
			cfg, ds := loadFiles(t, testHost{}, yamlFile("jobs: [{name: j, schedule: '@daily', "+c.keys+"}]"))
			requireLoaded(t, cfg, ds)
			if !c.warns {
				assert.Empty(t, ds.Warnings())
				return
			}
			require.Len(t, ds.Warnings(), 1)
			assert.ErrorContains(t, ds.Warnings()[0], "the job does not inherit CACHE_DIRECTORY")
		})
	}
}
