package scheduler

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestRecordHasNoSecretParameter(t *testing.T) {
	for name, c := range map[string]struct {
		parameter   jobspec.Parameter
		value, want string
	}{
		"ordinary":         {jobspec.Parameter{Name: "TABLE"}, "orders", "orders"},
		"long":             {jobspec.Parameter{Name: "DB_PASSWORD"}, "not-a-real-one", "***"},
		"short":            {jobspec.Parameter{Name: "DB_PASSWORD"}, "abc", "***"},
		"marked as secret": {jobspec.Parameter{Name: "LICENCE", Secrecy: jobspec.SecretAlways}, "abc", "***"},
		"marked as public": {jobspec.Parameter{Name: "SORT_KEY", Secrecy: jobspec.SecretNever}, "date", "date"},
		"long in a URL":    {jobspec.Parameter{Name: "DB"}, "pg://app:not-a-real-one@db", "pg://app:***@db"},
		"short in a URL":   {jobspec.Parameter{Name: "DB"}, "pg://app:abc@db", "***"},
	} {
		t.Run(name, func(t *testing.T) {
			job := &jobspec.Job{MaskSecrets: false, Parameters: []jobspec.Parameter{c.parameter}}
			set, err := parameterValues(job, map[string]string{c.parameter.Name: c.value}, false)
			must(t, err)
			active := activeRun{job: job, parameters: set}
			equal(t, "notes", active.parameterNotes(), []string{"started with " + c.parameter.Name + "=" + c.want})
			_, isCarried := recordedParameters(set, nil).Set[c.parameter.Name]
			assert.Equal(t, c.want == c.value, isCarried, "the record should carry only a value without a secret")
		})
	}
}
