package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
)

const pollingChain = `
  - {name: await, schedule: "@yearly", command: 'test -e DIR/file || { echo nothing >&2; exit 1; }', poll: {every: 1s, for: 1h}}
  - {name: load, after: await, command: exit 0}
`

func TestPollingJobIsShownAsWaiting(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, pollingChain)
	w.run("chain run await").requireCode(t, base.ExitOK)
	w.await("runs -status not-yet -format csv", "not ready after 2 attempts")

	for _, line := range []string{"status", "job list", "job show await", "job history await", "why await", "runs", "chain show await"} {
		out := w.await(line, `(?s)^.*until 2.*$`)[0]
		assert.NotRegexp(t, `(?i)fail|retry`, out, line)
	}
	w.run("status").expect(t, base.ExitOK, []string{"All is well.", "1 waiting"}, nil)
	for _, line := range []string{"job history await", "runs", "runs -status not-yet"} {
		assert.Equal(t, 1, strings.Count(w.run(line).out, "not-yet"), "rows of %s", line)
	}
	why := w.run("why await").out
	assert.Equal(t, 1, strings.Count(why, "not ready"), "reasons in:\n%s", why)
	assert.Equal(t, 1, strings.Count(why, "polling until"), "deadlines in:\n%s", why)
	w.run("runs -summary").expect(t, base.ExitOK, []string{"no runs"}, nil)
	advice := w.await("status", "last attempt: yacron2 (.*)")[1]
	w.run(advice).expect(t, base.ExitOK, nil, []string{"nothing\n"})

	w.touch("file")
	w.await("chain show await", "State +succeeded")
	w.run("job history await").expect(t, base.ExitOK, []string{"1 run kept", "success rate 100%"}, nil)
	for _, line := range []string{"job history await", "runs", "why await", "why await -verbose"} {
		out := w.run(line).out
		assert.Regexp(t, `poll \d|\d polls`, out, line)
		assert.NotContains(t, out, "retry", line)
	}
}

func TestJobRunMakesOneAttemptUnlessItRepeatsARound(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, pollingChain)
	w.run("job run await -wait").expect(t, base.ExitFailed, nil, []string{"failure: not ready"})
	w.run("job run await -wait -at 2026-01-01T00:00:00Z").expect(t, base.ExitFailed, nil, []string{"failure: not ready"})
	w.run("job run await -wait -at 2026-01-01T00:00:00Z -again").expect(t, base.ExitFailed, nil, []string{"not-yet: not ready", "keeps polling"})
}
