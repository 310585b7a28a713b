package hostjobs

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/schedule"
	"github.com/yacron2/yacron2/test/testutil"
)

// sharedKeys are the keys of a job that reach the other nodes. Each has a sample value for the field of
// scheduler.Job with the same name.
var sharedKeys = map[string]any{
	"description":       "Ask the database team",
	"after":             []string{"dump"},
	"approval":          true,
	"enabled":           true,
	"concurrencyPolicy": scheduler.ConcurrencyPolicy("Forbid"),
	"captureStdout":     true,
	"captureStderr":     true,
	"timezone":          "UTC",
	"sla":               scheduler.SLA{MaxConsecutiveFailures: 2},
}

// derivedKeys reach the other nodes in a different form, such as a parsed schedule.
var derivedKeys = []string{"name", "clusterPolicy", "schedule", "dayMatch", "except", "utc", "splay"}

// hostOnlyKeys are not sent to the other nodes.
var hostOnlyKeys = []string{
	"command", "shell", "environment", "env_file", "parameters", "user", "group", "workingDirectory",
	"nodes", "uses", "nice", "memoryLimit", "cpuLimit", "executionTimeout", "killTimeout", "lostAfter", "failsWhen",
	"saveLimit", "maxLineLength", "maskSecrets", "streamPrefix", "triggerRule", "onReject",
	"startingDeadline", "onMissed", "startingDeadlineSeconds", "catchupJitterSeconds", "onlyIfLastSucceeded",
	"onFailure", "onPermanentFailure", "onSuccess", "onMiss", "onLate", "onApproval", "statsd", "healthchecks",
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
		job := &scheduler.Job{Schedule: daily, Location: time.UTC}
		fieldOf(job, key).Set(reflect.ValueOf(want))

		note, err := json.Marshal(summaryOf(scheduler.JobStatus{Job: job}, time.Now()))
		testutil.Must(t, err)
		var received Summary
		testutil.Must(t, json.Unmarshal(note, &received))

		if got := fieldOf(received.job("backup"), key).Interface(); !reflect.DeepEqual(got, want) {
			t.Errorf("other nodes see %s as %#v, want %#v: check Summary, summaryOf and Summary.job", key, got, want)
		}
	}
}

func fieldOf(job *scheduler.Job, key string) reflect.Value {
	return reflect.ValueOf(job).Elem().FieldByNameFunc(func(name string) bool { return strings.EqualFold(name, key) })
}
