package deploy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestPlanExplainsWhatConfinedWorkersGet(t *testing.T) {
	members := []api.TaggedNode{{Name: "a", Tags: []string{"db"}}, {Name: "web7", Tags: []string{"web"}, Worker: true, Confined: true}}
	const first = "{name: j, schedule: '* * * * *', command: x, "
	for jobs, want := range map[string]string{
		first + "nodes: [web]}":                                        "",
		first + "nodes: [db]}":                                         "",
		first + "clusterPolicy: EveryNode}":                            "",
		first + "nodes: [web, db]}":                                    "(web7): anyone with root access to those workers can also repeat or stop the job on a",
		first + "nodes: [web7]}":                                       "not its name",
		first + "nodes: [web], uses: [pool]}":                          "uses a shared limit",
		first + "nodes: [web]}, {name: k, after: [j], command: x}":     "k in its chain does not select that worker",
		first + "nodes: [web]}, {name: k, after: [j], approval: true}": "k in its chain is an approval",
	} {
		file := filepath.Join(t.TempDir(), "jobs.yaml")
		testutil.Must(t, os.WriteFile(file, []byte("limits: {pool: 1}\njobs: ["+jobs+"]"), 0o600))
		definitions, diags := config.Define(config.Sources{Files: []string{file}})
		require.Empty(t, diags.Errors(), "errors in %s", jobs)
		var out strings.Builder
		explainPlacement(base.Env{Stderr: &out}, members, definitions)
		if got := out.String(); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", jobs, got, want)
		}
	}
}
