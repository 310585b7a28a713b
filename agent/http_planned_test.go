package agent

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
)

var nextWeek = time.Now().UTC().Add(7 * 24 * time.Hour).Truncate(time.Second)

// laterPause returns the body of a request for a planned pause of a job.
func laterPause(job string) string {
	return fmt.Sprintf(`{"kind":"pause","job":%q,"from":%q,"until":%q}`, job, nextWeek.Format(time.RFC3339), nextWeek.Add(time.Hour).Format(time.RFC3339))
}

func TestInvalidPlannedPeriodsAreRefused(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	a := startAgent(t, "jobs: [{name: backup, schedule: manual, command: exit 0}]", "")
	for want, spoil := range map[string]func(*api.PlannedPeriod){
		"from must be in the future":           func(p *api.PlannedPeriod) { p.From = api.At(nextWeek.Add(-8 * day)) },
		"from must be within the next 90 days": func(p *api.PlannedPeriod) { p.From = api.At(nextWeek.Add(84 * day)) },
		"until must be after from":             func(p *api.PlannedPeriod) { p.Until = api.Instant{} },
		"a pause can last at most 30 days":     func(p *api.PlannedPeriod) { p.Until = api.At(nextWeek.Add(31 * day)) },
		"needs either job or match":            func(p *api.PlannedPeriod) { p.Match = "*" },
		"cannot be limited to a node":          func(p *api.PlannedPeriod) { p.Node = "node-a" },
		"takes match instead of job":           func(p *api.PlannedPeriod) { p.Kind = api.PlannedSilence },
		"the note is too long":                 func(p *api.PlannedPeriod) { p.Note = strings.Repeat("n", 501) },
		"256 printable characters":             func(p *api.PlannedPeriod) { p.Job = "a\nb" },
	} {
		period := api.PlannedPeriod{Kind: api.PlannedPause, Job: "backup", From: api.At(nextWeek), Until: api.At(nextWeek.Add(day))}
		spoil(&period)
		_, err := a.client.PlanPeriod(t.Context(), period)
		assert.Equal(t, http.StatusBadRequest, api.StatusOf(err), "status for %q", want)
		assert.ErrorContains(t, err, want)
	}
	periods, err := a.client.PlannedPeriods(t.Context())
	require.NoError(t, err)
	assert.Empty(t, periods, "planned periods")
}
