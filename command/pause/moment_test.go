package pause

import (
	"flag"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func TestTimeOfDayInAPeriod(t *testing.T) {
	now := noon.In(time.FixedZone("already the next day", 13*3600))
	for options, want := range map[string]string{
		"-until 13:00":                           "03-01 12:00:00 to 03-01 13:00:00",
		"-until 9:00":                            "03-01 12:00:00 to 03-02 09:00:00",
		"-until 12:00":                           "03-01 12:00:00 to 03-02 12:00:00",
		"-until 00:00":                           "03-01 12:00:00 to 03-02 00:00:00",
		"-from 09:00:30":                         "03-02 09:00:30 to 03-02 10:00:30",
		"-until 13:00 -from 22:00":               "03-01 22:00:00 to 03-02 13:00:00",
		"-from 2026-03-07T22:00Z -until 02:00":   "03-07 22:00:00 to 03-08 02:00:00",
		"-from 22:00 -until 2026-03-04T01:00:00": "03-01 22:00:00 to 03-04 01:00:00",
	} {
		flags := base.FlagSet{FlagSet: flag.NewFlagSet("", flag.ContinueOnError)}
		period := periodFlags(flags, api.PlannedPause, maxPause)
		require.NoError(t, flags.Parse(strings.Fields(options)), options)
		from, length, err := period.resolve(now)
		require.NoError(t, err, options)
		const layout = "01-02 15:04:05"
		assert.Equal(t, want, from.UTC().Format(layout)+" to "+from.Add(length).UTC().Format(layout), options)
	}
}
