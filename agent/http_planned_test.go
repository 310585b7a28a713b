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
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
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

func TestPlanningIsRefusedWhileANodeIsOlder(t *testing.T) {
	testutil.Long(t, "a node describes itself after five seconds")
	t.Parallel()
	agents := startCluster(t, 3, "jobs: [{name: backup, schedule: manual, command: exit 0}]", "")
	awaitLeader(t, agents)
	period := api.PlannedPeriod{Kind: api.PlannedPause, Job: "backup", From: api.At(nextWeek), Until: api.At(nextWeek.Add(time.Hour))}
	var err error
	testutil.Await(t, "a plan among new nodes", func() bool {
		_, err = agents[0].client.PlanPeriod(t.Context(), period)
		return err == nil
	})

	cluster, err := agents[1].client.Cluster(t.Context())
	require.NoError(t, err)
	require.NoError(t, agents[1].history.SetAnnotation(history.Annotation{Kind: history.SelfReportKind, Node: cluster.NodeName, Data: []byte("{}")})) // as in 0.9
	testutil.Await(t, "the refusal", func() bool {
		_, err = agents[0].client.PlanPeriod(t.Context(), period)
		return err != nil
	})
	assert.Equal(t, http.StatusConflict, api.StatusOf(err), "status")
	assert.ErrorContains(t, err, "would ignore a planned pause: "+cluster.NodeName+";")
	_, err = agents[0].client.WithdrawPeriod(t.Context(), period)
	assert.NoError(t, err, "withdrawing should remain possible")
}
