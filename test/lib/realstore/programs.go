package realstore

import (
	"os/exec"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Flavour selects the etcd that a test runs.
type Flavour string

const (
	// Current is the release that `make stores` builds.
	Current Flavour = "current"
	// Debian is the older etcd of Debian's package etcd-server.
	Debian Flavour = "debian"

	debianEtcd = "/usr/bin/etcd"
)

// Flavours returns all of them, for tests that run on each.
func Flavours() []Flavour { return []Flavour{Current, Debian} }

// etcdProgram returns the path of an etcd, or reports it as missing.
func etcdProgram(tb testing.TB, flavour Flavour) string {
	tb.Helper()
	if flavour == Debian {
		return testutil.Program(tb, debianEtcd, "etcd-server")
	}
	return testutil.Made(tb, "bin/etcd", "stores")
}

// kubePrograms returns the paths of what a Kubernetes API server needs, or reports them as missing. It makes a test
// a long one.
func kubePrograms(tb testing.TB) (etcd, server string) {
	tb.Helper()
	testutil.Long(tb, "a Kubernetes API server needs many seconds of CPU time to start")
	server, err := exec.LookPath("kube-apiserver")
	if err != nil {
		testutil.Missing(tb, "kube-apiserver in the PATH")
	}
	return etcdProgram(tb, Current), server
}
