package scheduler

import "testing"

func TestRecordHasNoSecretParameter(t *testing.T) {
	for name, c := range map[string]struct {
		parameter   Parameter
		value, want string
	}{
		"ordinary":         {Parameter{Name: "TABLE"}, "orders", "orders"},
		"long":             {Parameter{Name: "DB_PASSWORD"}, "not-a-real-one", "***"},
		"short":            {Parameter{Name: "DB_PASSWORD"}, "abc", "***"},
		"marked as secret": {Parameter{Name: "LICENCE", Secrecy: SecretAlways}, "abc", "***"},
		"marked as public": {Parameter{Name: "SORT_KEY", Secrecy: SecretNever}, "date", "date"},
		"long in a URL":    {Parameter{Name: "DB"}, "pg://app:not-a-real-one@db", "pg://app:***@db"},
		"short in a URL":   {Parameter{Name: "DB"}, "pg://app:abc@db", "***"},
	} {
		t.Run(name, func(t *testing.T) {
			job := &Job{MaskSecrets: false, Parameters: []Parameter{c.parameter}}
			set, err := job.parameterValues(WithParameters(t.Context(), map[string]string{c.parameter.Name: c.value}))
			must(t, err)
			inst := instance{job: job, parameters: set}
			equal(t, "notes", inst.parameterNotes(), []string{"started with " + c.parameter.Name + "=" + c.want})
		})
	}
}
