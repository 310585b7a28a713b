package query

import (
	"flag"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
)

func TestPeriodIncludesTheDateOfItsEnd(t *testing.T) {
	for args, want := range map[string]string{
		"-to=2026-02-28":                  "2026-03-01T00:00:00Z",
		"-to=2026-02-28 -from=2026-02-28": "2026-03-01T00:00:00Z",
		"-to=2026-02-28T00:00:00Z":        "2026-02-28T00:00:00Z",
	} {
		var from, to time.Time
		flags := base.FlagSet{FlagSet: flag.NewFlagSet("runs", flag.ContinueOnError)}
		periodFilter(flags, &from, &to, time.Now, "", "")
		require.NoError(t, flags.Parse(strings.Fields(args)))
		assert.Equal(t, want, to.Format(time.RFC3339), "end for %s", args)
	}
}
