package kubernetes

import (
	"os"
	"testing"

	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
)

// kube is the API server of all tests that do not harm it.
var kube realstore.SharedAPIServer

func TestMain(m *testing.M) { os.Exit(leasetest.Main(m, 10, &kube)) }
