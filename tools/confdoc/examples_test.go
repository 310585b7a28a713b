package main

import (
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
)

// otherKeys has the keys that an example needs beside it, by the beginning of its path. The value "" removes a key.
var otherKeys = map[string]map[string]string{
	"script":                  {"command": ""},
	"network":                 {"image": "postgres:18"},
	"volumes":                 {"image": "postgres:18"},
	"dayMatch":                {"schedule": "0 0 13 * fri"},
	"after":                   {"schedule": ""},
	"triggerRule":             {"schedule": "", "after": "dump"},
	"parameters.from":         {"schedule": "", "after": "dump"},
	"parameters.required":     {"schedule": "", "after": "dump"},
	"approval":                {"schedule": "", "after": "dump", "command": ""},
	"onReject":                {"schedule": "", "after": "dump", "command": "", "approval": "true"},
	"onApproval":              {"schedule": "", "after": "dump", "command": "", "approval": "true"},
	"splay":                   {"clusterPolicy": "EveryNode"},
	"startingDeadlineSeconds": {"onMissed": "run-once"},
	"catchupJitterSeconds":    {"onMissed": "run-once"},
	"retryDelay":              {"retries": "3"},
	"onFailure.retry":         {"retries": "3"},
	"onLate":                  {"sla": "{maxRuntimeSeconds: 1h}"},
}

// configurationWith returns a configuration in which a job has the example of a key.
func configurationWith(path, example string) string {
	keys := map[string]string{"name": "report", "schedule": "0 3 * * *", "command": "make-report"}
	for prefix, other := range otherKeys {
		if strings.HasPrefix(path, prefix) {
			maps.Copy(keys, other)
		}
	}
	name, value, _ := strings.Cut(example, ": ")
	keys[name] = value

	var text strings.Builder
	text.WriteString("limits: {db: 2}\njobs:\n  - {name: dump, schedule: '@daily', command: make-dump, uses: [db]}\n  -\n")
	for name, value := range keys {
		if value != "" {
			text.WriteString("    " + name + ": " + value + "\n")
		}
	}
	return text.String()
}

func TestJobExamples(t *testing.T) {
	page, err := keysPage()
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	t.Setenv("SHOP_TENANT", "eu")
	t.Setenv("SHOP_LICENCE", "only for the test")
	require.NoError(t, os.WriteFile("app.env", []byte("LANG=C.UTF-8\n"), 0o600))
	for path, example := range jobExamples {
		t.Run(path, func(t *testing.T) {
			isListed := strings.Contains(page, "### `"+path+"`") // A failure of assert.Contains would print the whole page.
			assert.True(t, isListed, "the reference should have this key")
			for key := range strings.SplitSeq(path, ".") {
				assert.Contains(t, example, key+": ", "the example should set the key")
			}
			file := snippet{language: "yaml", text: configurationWith(path, example), needs: []string{"export.py", "sql/orders.sql"}}
			load(t, config.Sources{Files: []string{write(t, file)}})
		})
	}
}
