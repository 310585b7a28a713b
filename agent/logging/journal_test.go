package logging

import (
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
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
		n, err := journalWriter{&out}.LevelWrite(c.level, []byte(c.text))
		require.NoError(t, err, "level %v", c.level)
		if n != len(c.text) {
			t.Errorf("level %v: LevelWrite returned %d, want %d", c.level, n, len(c.text))
		}
		assert.Equal(t, c.want, out.String(), "output at level %v", c.level)
	}
}
