package command

import (
	"net"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
)

// The link says 127.0.0.1 for a listener on all interfaces too. On Linux, only such a listener answers at 127.0.0.2.
func TestDashboardListensOnlyOnLoopback(t *testing.T) {
	env := runningAgent(t, `jobs: [{name: a, command: "true", schedule: manual}]`)
	p := start(t, "dashboard", "-address", env[base.EnvAddress], "-token", "operate")
	p.await("/\n")
	out, _ := p.out.read()
	link, err := url.Parse(strings.TrimSpace(out))
	require.NoError(t, err)

	_, err = new(net.Dialer).DialContext(t.Context(), "tcp", net.JoinHostPort("127.0.0.2", link.Port()))
	require.Error(t, err, "connection to another address of this host")
}
