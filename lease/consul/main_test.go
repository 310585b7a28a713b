package consul

import (
	"os"
	"testing"

	"github.com/yacron2/yacron2/lease/leasetest"
)

// Sessions take their time to end, and that is what most tests wait for.
func TestMain(m *testing.M) { os.Exit(leasetest.Main(m, 16)) }
