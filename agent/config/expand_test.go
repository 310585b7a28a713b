package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestVariables(t *testing.T) {
	t.Setenv("Y_PORT", "8080")
	t.Setenv("Y_UI", "no")
	t.Setenv("Y_NAME", "a: ${Y_PORT}")
	cfg, ds := loadFiles(t, testHost{}, yamlFile(`
web:
  listen: ["http://127.0.0.1:${Y_PORT}"]
  ui: ${Y_UI}
  headers: {X-Node: "${Y_PORT} $Y_PORT ${Y_UNSET}"}
  authToken: {value: "${Y_PORT}"}
  tokens: [{name: b, scope: read, value: "b${Y_PORT}"}]
cluster:
  backend: etcd
  nodeName: &name ${Y_NAME}
  onTrouble: {report: {shell: {command: *name}}}
jobs: [{name: a, schedule: "@daily", command: *name}]
`))
	requireLoaded(t, cfg, ds)
	require.False(t, cfg.Web.UI, "Y_UI should turn web.ui off")
	require.Contains(t, ds.Warnings().Error(), `"Y_UNSET" is not set`, "warnings")
	hcl := mustLoad(t, testHost{}, goldenFile{"a.hcl", `web { listen = ["http://127.0.0.1:$${Y_PORT}"] }`})
	for i, c := range [][2]string{
		{cfg.Web.Listen[0].Address, "127.0.0.1:8080"},
		{hcl.Web.Listen[0].Address, "127.0.0.1:8080"},
		{cfg.Web.Headers[0].Value, "8080 $Y_PORT ${Y_UNSET}"},
		{cfg.Web.Tokens[0].Secret.Value, "${Y_PORT}"},
		{cfg.Web.Tokens[1].Secret.Value, "b${Y_PORT}"},
		{cfg.Cluster.NodeName, "a: ${Y_PORT}"},
		{cfg.OnTrouble.Shell.Line, "${Y_NAME}"},
		{cfg.Jobs[0].Command.Line, "${Y_NAME}"},
	} {
		if c[0] != c[1] {
			t.Errorf("%d: got %q, want %q", i, c[0], c[1])
		}
	}
	t.Setenv("Y_NAME", strings.Repeat("x", 1024))
	_, ds = loadFiles(t, testHost{}, yamlFile("cluster:\n  nodeName: "+strings.Repeat("${Y_NAME}", 1025)))
	assert.Contains(t, ds.Error(), "more than 1 MiB", "diagnostics of an oversized expansion")
}
