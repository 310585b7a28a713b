package kubernetes

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestUnreachable(t *testing.T) {
	t.Parallel()
	leasetest.RunUnreachable(t, func(t *testing.T, url, ca string) lease.Store {
		path := write(t, filepath.Join(t.TempDir(), "kubeconfig"), fmt.Sprintf(`
current-context: c
contexts: [{name: c, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: %q, certificate-authority: %q}}]
users: [{name: u, user: {token: t}}]
`, url, ca), 0o600)
		s, err := New(Config{Identity: lease.Identity{NodeName: "a", InstanceID: "1"}, Kubeconfig: path,
			LeaseName: "yacron2-leader", LeaseNamespace: "default",
			Duration: 15 * time.Second, RenewDeadline: 10 * time.Second, RetryPeriod: 2 * time.Second})
		testutil.Must(t, err)
		return s
	})
}
