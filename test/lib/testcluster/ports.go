package testcluster

import (
	"strconv"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// FreePorts reserves n loopback ports for agents or stores; see [testutil.FreePorts].
func FreePorts(tb testing.TB, n int) []int { tb.Helper(); return testutil.FreePorts(tb, n) }

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }
