package leasetest

import "testing"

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

// Run checks a Store with sequential calls. The leases of brief are short, because some tests wait for
// their end. Those of lasting are long enough for a busy machine. A store that does not expire holds
// itself can use the same for both.
func Run(t *testing.T, brief, lasting New) {
	t.Helper()
	brief.run(t, []test{
		{"Expire", testExpire},
		{"Watch", testWatch},
	})
	lasting.run(t, []test{
		{"Acquire", testAcquire},
		{"Renew", testRenew},
		{"Contend", testContend},
		{"Delete", testDelete},
		{"Revoke", testRevoke},
		{"Release", testRelease},
		{"Reboot", testReboot},
		{"MarkRan", testMarkRan},
		{"Pages", testPages},
	})
}
