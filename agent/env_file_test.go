package agent

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestInvalidEnvFileIsReportedAndDoesNotBlockAReload(t *testing.T) {
	t.Parallel()
	const jobs = "jobs:\n- {name: app, schedule: manual, command: 'true', env_file: app.env}\n"
	a := startNode(t, "node-a", jobs, "", map[string]string{"app.env": "A=1\n"})

	a.write("app.env", "A=2\noops\n")
	a.write("jobs.yaml", jobs+"- {name: added, schedule: manual, command: 'true'}\n")
	require.NoError(t, a.Reload(t.Context()))

	loaded := a.config.Load().Jobs
	require.Len(t, loaded, 2, "jobs")
	assert.Equal(t, []jobspec.EnvVar{{Key: "A", Value: "1"}}, loaded[0].Environment, "variables")
	assert.Contains(t, a.wantStatus("GET", "/problems", 200), "env_file app.env: line 2 has no =", "problems")
}
