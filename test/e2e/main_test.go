package e2e

import (
	"os"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

func TestMain(m *testing.M) { os.Exit(testcluster.Main(m, 8)) }
