package realstore

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/test/realstore/cache"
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

// programs returns the directory of the built programs. It is looked up once.
var programs = sync.OnceValues(func() (string, error) {
	c, err := cache.Open(context.Background(), ".")
	if err != nil {
		return "", err
	}
	return c.Dir(), c.Check(context.Background())
})

// etcdProgram returns the path of an etcd. Without it the test is skipped, or fails on
// a CI machine.
func etcdProgram(tb testing.TB, flavour Flavour) string {
	tb.Helper()
	if flavour == Debian {
		if _, err := exec.LookPath(debianEtcd); err != nil {
			missing(tb, "needs "+debianEtcd+" of Debian's package etcd-server")
		}
		return debianEtcd
	}
	return built(tb, "etcd")
}

// Require skips a test, or fails it on a CI machine, if the programs that `make stores`
// builds are not there.
func Require(tb testing.TB) {
	tb.Helper()
	built(tb, "kube-apiserver")
}

func built(tb testing.TB, name string) string {
	tb.Helper()
	dir, err := programs()
	if err != nil {
		missing(tb, fmt.Sprintf("needs the programs that make stores builds: %v", err))
	}
	return filepath.Join(dir, name)
}

// missing skips a test that cannot run here. In CI the test fails instead, so that a passing run has
// used the real stores.
func missing(tb testing.TB, reason string) {
	tb.Helper()
	if os.Getenv("CI") == "true" {
		tb.Fatal(reason)
	}
	tb.Skip(reason)
}
