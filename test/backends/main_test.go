package backends

import (
	"fmt"
	"os"
	"testing"

	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// kube is the API server shared by tests that do not kill or freeze it.
var kube realstore.SharedAPIServer

func TestMain(m *testing.M) {
	code := testcluster.Main(m, 6)
	if err := kube.Close(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}
