package command

import (
	"flag"
	"io"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

// inAuckland returns noon in a zone where it is already Monday, 2 March, 01:00.
func inAuckland() time.Time { return noon.In(time.FixedZone("", 13*3600)) }

func TestWordsInAPastPeriod(t *testing.T) {
	for options, want := range map[string][2]string{
		"-from yesterday -to yesterday":   {"2026-02-28T11:00:00Z", "2026-03-01T10:59:59Z"},
		"-to today 00:30 -from=sat 22:00": {"2026-02-28T09:00:00Z", "2026-03-01T11:30:00Z"},
	} {
		env, queries := serveRuns(t, someRuns())
		r := runWithClock(inAuckland, env, append([]string{"runs"}, strings.Fields(options)...)...)
		r.requireCode(t, base.ExitOK)
		query, err := url.ParseQuery(<-queries)
		require.NoError(t, err)
		assert.False(t, query.Has("job"), "whether %s selects a job", options)
		for i, name := range []string{"from", "to"} {
			at, err := time.Parse(time.RFC3339, query.Get(name))
			require.NoError(t, err)
			assert.Equal(t, want[i], at.UTC().Format(time.RFC3339), "%s for %s", name, options)
		}
	}
}

func TestWordsInAFuturePeriod(t *testing.T) {
	runWithClock(inAuckland, nil, "next", "-schedule=@hourly", "-from=tomorrow", "-n=1").
		expect(t, base.ExitOK, []string{"Mon 2026-03-02 11:00:00"}, []string{"-from tomorrow means Tue 2026-03-03 00:00:00+13:00\n"})

	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/cluster": api.Cluster{}})}
	r := runWithClock(inAuckland, env, "pause", "-all", "-until", "mon 06:00", "-from", "sat 22:00")
	assert.Contains(t, r.err, "-from sat 22:00 means Sat 2026-03-07 22:00:00+13:00\n-until mon 06:00 means Mon 2026-03-09 06:00:00+13:00\n")
}

func TestEveryTimeOptionAcceptsWords(t *testing.T) {
	found := 0
	var notes strings.Builder
	for _, c := range commands(testEnv(nil, io.Discard, &notes)) {
		var options, args []string
		c.Flags.VisitAll(func(f *flag.Flag) {
			if placeholder, _ := flag.UnquoteUsage(f); placeholder == "TIME" {
				options = append(options, f.Name)
				args = append(args, "-"+f.Name, "yesterday 22:00")
			}
		})
		notes.Reset()
		err := c.Parse(args) // It may fail afterwards, because the job is missing.
		for _, name := range options {
			found++
			assert.Contains(t, notes.String(), "-"+name+" yesterday 22:00 means ", "%s -%s: %v", c.Name, name, err)
		}
	}
	assert.Positive(t, found, "options that take a time")
}
