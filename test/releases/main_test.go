//go:build linux

package releases

import (
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestMain(m *testing.M) {
	testutil.HideSendmail()
	m.Run()
}
