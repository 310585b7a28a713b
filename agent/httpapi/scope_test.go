package httpapi

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config"
)

func TestGroupThatApprovesCannotStart(t *testing.T) {
	user := &proxyUser{name: "ann", groups: []config.ProxyGroup{{Name: "billing", Scope: config.ScopeApprove}}}
	assert.Nil(t, user.tokenFor(scopeRun), "token for a start")
	assert.NotNil(t, user.tokenFor(scopeApprove), "token for an approval")
}
