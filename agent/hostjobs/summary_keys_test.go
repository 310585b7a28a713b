package hostjobs

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// sharedKeys are the keys of a job that reach the other nodes. Each has a sample value for the field of
// jobspec.Job with the same name.
var sharedKeys = map[string]any{
	"description":       "Ask the database team",
	"labels":            map[string]string{"team": "data"},
	"renamedFrom":       "dump-all",
	"after":             []string{"dump"},
	"approval":          true,
	"enabled":           true,
	"concurrencyPolicy": jobspec.ConcurrencyPolicy("Forbid"),
	"captureStdout":     true,
	"captureStderr":     true,
	"executionTimeout":  time.Hour,
	"triggerRule":       jobspec.AllDone,
	"timezone":          "UTC",
	"poll":              &jobspec.Poll{Every: time.Minute, For: time.Hour, Codes: []int{1}},
	"alertAfter":        time.Hour,
	"sla":               jobspec.SLA{MaxConsecutiveFailures: 2},
}

// derivedKeys reach the other nodes in a different form, such as a parsed schedule.
var derivedKeys = []string{"name", "forEach", "clusterPolicy", "schedule", "dayMatch", "except", "workingDay", "utc", "splay", "onFailure"}

// hostOnlyKeys are not sent to the other nodes.
var hostOnlyKeys = []string{
	"command", "script", "if", "finally", "files", "shell", "environment", "env_file", "parameters", "user", "group", "workingDirectory",
	"container", "image", "network", "volumes",
	"nodes", "uses", "nice", "memoryLimit", "cpuLimit", "killTimeout", "lostAfter", "distribution", "failsWhen",
	"saveLimit", "maxLineLength", "maskSecrets", "streamPrefix", "onReject",
	"startingDeadline", "onMissed", "startingDeadlineSeconds", "catchupJitterSeconds", "onlyIfLastSucceeded",
	"onPermanentFailure", "onSuccess", "onMiss", "onLate", "onApproval", "statsd", "healthchecks",
}

// A new key must not be missing from the jobs of other hosts by accident.
func TestEveryJobKeyIsClassified(t *testing.T) {
	unshared := slices.Concat(derivedKeys, hostOnlyKeys)
	schema := config.Schema()
	jobs := schema[slices.IndexFunc(schema, func(k config.Key) bool { return k.Name == "jobs" })]
	for _, key := range jobs.Keys {
		if sharedKeys[key.Name] == nil && !slices.Contains(unshared, key.Name) {
			t.Errorf("add the job key %s to sharedKeys if other nodes need it, and otherwise to hostOnlyKeys", key.Name)
		}
	}
}

func TestSharedKeysReachOtherNodes(t *testing.T) {
	daily, err := schedule.Parse("@daily", schedule.DayMatchAnd)
	testutil.Must(t, err)
	for key, want := range sharedKeys {
		job := &jobspec.Job{Schedule: daily, Location: time.UTC}
		fieldOf(job, key).Set(reflect.ValueOf(want))

		if got := fieldOf(published(t, job), key).Interface(); !reflect.DeepEqual(got, want) {
			t.Errorf("other nodes see %s as %#v, want %#v: check Summary, summaryOf and Summary.job", key, got, want)
		}
	}
}

// A voter reaches the same verdict as the host only if it gets every key that the rules of health read.
func TestHealthDefinitionReachesOtherNodes(t *testing.T) {
	daily, err := schedule.Parse("@daily", schedule.DayMatchAnd)
	testutil.Must(t, err)
	job := &jobspec.Job{
		Schedule: daily, Timezone: "UTC", Location: time.UTC, ClusterPolicy: election.EveryNode, Crontab: new(jobspec.Crontab),
		After: []string{"dump"}, Approval: true, Sensor: true, Poll: new(jobspec.Poll), TriggerRule: jobspec.AllDone,
		ConcurrencyPolicy: jobspec.Forbid, ExecutionTimeout: time.Hour, SLA: jobspec.SLA{MaxRuntime: time.Minute},
		Retry:    jobspec.Retry{Maximum: 2, InitialDelay: time.Second, Interrupted: true},
		Reported: jobspec.Reported{Failures: true, Output: true, Misses: true, Limits: true},

		AlertAfter: time.Hour, OwnAlertAfter: true,
	}
	onlyForLeaderJobs := []string{"HasLostAfter", "HoldsSlots", "WaitsForSilentRun"}
	onVoter := reflect.ValueOf(health.DefinitionOf(published(t, job)))
	for field, want := range reflect.ValueOf(health.DefinitionOf(job)).Fields() {
		if want.IsZero() && !slices.Contains(onlyForLeaderJobs, field.Name) {
			t.Errorf("the sample job must set %s", field.Name)
		}
		if got := onVoter.FieldByName(field.Name); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("other nodes see %s as %v, want %v: add it to Summary", field.Name, got, want)
		}
	}
}

// Nodes of different versions read each other's summaries.
func TestAwaitedRoundKeepsItsJSONNames(t *testing.T) {
	data, err := json.Marshal(scheduler.Awaited{At: time.Unix(0, 0).UTC(), RequestedAt: time.Unix(1, 0).UTC(), Local: true})
	require.NoError(t, err)
	assert.JSONEq(t, `{"At": "1970-01-01T00:00:00Z", "Asked": "1970-01-01T00:00:01Z", "Local": true}`, string(data))
}

// published returns a job as the other nodes see it.
func published(t *testing.T, job *jobspec.Job) *jobspec.Job {
	annotation, err := json.Marshal(summaryOf(scheduler.JobStatus{Job: job}, time.Now()))
	testutil.Must(t, err)
	var received Summary
	testutil.Must(t, json.Unmarshal(annotation, &received))
	return received.job("backup")
}

func fieldOf(job *jobspec.Job, key string) reflect.Value {
	return reflect.ValueOf(job).Elem().FieldByNameFunc(func(name string) bool { return strings.EqualFold(name, key) })
}
