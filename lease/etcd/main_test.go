package etcd

import (
	"os"
	"testing"

	"github.com/yacron2/yacron2/lease/leasetest"
)

func TestMain(m *testing.M) { os.Exit(leasetest.Main(m, 8)) }
