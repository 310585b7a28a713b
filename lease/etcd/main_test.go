package etcd

import (
	"fmt"
	"os"
	"testing"

	"go.uber.org/goleak"

	"github.com/yacron2/yacron2/test/testcluster"
)

func TestMain(m *testing.M) {
	code := testcluster.Main(m, 8)
	if err := goleak.Find(); err != nil && code == 0 {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}
