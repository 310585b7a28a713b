package leasetest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"testing"

	"go.uber.org/goleak"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Main runs the tests of a backend with the given parallelism, closes the servers that they share, and checks
// that no goroutine is left. It returns the exit code.
func Main(m *testing.M, parallel int, shared ...io.Closer) int {
	code := testcluster.Main(m, parallel)
	var err error
	for _, server := range shared {
		err = errors.Join(err, server.Close())
	}
	if err == nil && code == 0 {
		err = goleak.Find()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// New makes a Setup for one test.
type New func(t *testing.T) *Setup

// test is one row of a suite.
type test struct {
	name string
	run  func(t *testing.T, s *Setup)
}

func (n New) run(t *testing.T, tests []test) {
	t.Helper()
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) { test.run(t, n(t)) })
	}
}

// runParallel runs tests that wait more than they compute.
func (n New) runParallel(t *testing.T, tests []test) {
	t.Helper()
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			test.run(t, n(t))
		})
	}
}

// Run checks a Store with sequential calls. brief creates the short leases for two tests that wait for a whole lease
// duration. Such a lease must still allow a few calls on a busy machine. A lease from lasting must last for a whole test.
func Run(t *testing.T, brief, lasting New) {
	t.Helper()
	brief.runParallel(t, []test{
		{"Expire", testExpire},
		{"Renew", testRenew},
	})
	lasting.run(t, []test{
		{"Acquire", testAcquire},
		{"Watch", testWatch},
		{"Contend", testContend},
		{"Delete", testDelete},
		{"Revoke", testRevoke},
		{"Release", testRelease},
		{"Reboot", testReboot},
		{"MarkRan", testMarkRan},
		{"Pages", testPages},
	})
}
