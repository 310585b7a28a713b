package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A proxy alone closes the API, so a public listener causes no warning.
func TestProxyInYAMLAndHCL(t *testing.T) {
	want := &Proxy{
		Secret: Secret{Value: "s"}, UserHeader: "X-User", GroupsHeader: "X-Groups", GroupsSeparator: ",",
		Groups: []ProxyGroup{{Name: "billing", Scope: ScopeApprove, Jobs: []string{"invoice-*"}}, {Name: "billing", Scope: ScopeRead}},
	}
	for name, text := range map[string]string{
		"a.yaml": `
web:
  listen: ["http://*:80"]
  proxy:
    secret: {value: s}
    userHeader: X-User
    groupsHeader: X-Groups
    groups: [{name: billing, scope: approve, jobs: [invoice-*]}, {name: billing, scope: read}]
`,
		"a.hcl": `
web {
  listen = ["http://*:80"]
  proxy {
    secret        = "s"
    user_header   = "X-User"
    groups_header = "X-Groups"
    group "billing" {
      scope = "approve"
      jobs  = ["invoice-*"]
    }
    group "billing" { scope = "read" }
  }
}
`,
	} {
		file := filepath.Join(t.TempDir(), name)
		testutil.Must(t, os.WriteFile(file, []byte(text), 0o600))
		cfg, diags := Load(Sources{Files: []string{file}, Host: testHost{}})
		requireLoaded(t, cfg, diags)
		require.Empty(t, diags.Warnings(), "warnings in %s", name)
		assert.Equal(t, want, cfg.Web.Proxy, "web.proxy in %s", name)
	}
}
