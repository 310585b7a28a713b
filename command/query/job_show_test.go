package query

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

// job show prints a summary, followed by the keys that are not in keysInSummary.
func TestJobShowDoesNotRepeatKeys(t *testing.T) {
	// The summary shows where and when these keys make the job run, and the definition shows them as written.
	expected := slices.Concat(keysInSummary, []string{"nodes", "uses", "splay"})

	var summary strings.Builder
	printJob(base.Env{Stdout: &summary, Now: time.Now}, filledJob())

	schema := config.Schema()
	jobs := schema[slices.IndexFunc(schema, func(k config.Key) bool { return k.Name == "jobs" })]
	for _, key := range jobs.Keys {
		hasRow := regexp.MustCompile(`(?im)^` + key.Name + `  `).MatchString(summary.String())
		if hasRow && !slices.Contains(expected, key.Name) {
			t.Errorf("job show prints %s twice: add the key to keysInSummary", key.Name)
		}
	}
}

// filledJob returns a job in which every string, list of strings, number and boolean is set.
func filledJob() *api.Job {
	job := new(api.Job)
	for _, field := range reflect.ValueOf(job).Elem().Fields() {
		for _, sample := range []any{"x", []string{"x"}, 1, 1.0, true} {
			if reflect.TypeOf(sample) == field.Type() {
				field.Set(reflect.ValueOf(sample))
			}
		}
	}
	return job
}
