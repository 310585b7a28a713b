package logging

import (
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestEveryJournalLineHasItsPriority(t *testing.T) {
	long := strings.Repeat("x", journalLineLimit)
	for _, c := range []struct {
		level      hclog.Level
		text, want string
	}{
		{hclog.Trace, "a\n", "<7>a\n"},
		{hclog.Debug, "a\n", "<7>a\n"},
		{hclog.Info, "a\n<0>b\x00<0>c\n", "<6>a\n<6><0>b\n<6><0>c\n"},
		{hclog.Warn, long + "<0>b\n", "<4>" + long + "\n<4><0>b\n"},
		{hclog.Error, "a\n", "<3>a\n"},
	} {
		var out strings.Builder
		if n, err := (journalWriter{&out}).LevelWrite(c.level, []byte(c.text)); err != nil || n != len(c.text) || out.String() != c.want {
			t.Errorf("%v %.20q: wrote %.40q and returned %d, %v", c.level, c.text, out.String(), n, err)
		}
	}
}
