package config

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeepStdout(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		keys string
		kept bool
	}{
		"not set":  {"", true},
		"captured": {", captureStdout: true", false},
		"exempt":   {", captureStdout: false", false},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"a.yaml": fmt.Sprintf(bundledJob, test.keys)}
			without, _ := loadApplied(t, "history: {keepStdout: false}", false, files)
			with, diags := loadApplied(t, "", false, files)
			require.Empty(t, diags.Errors(), "errors")
			if without.Jobs[0].KeepStdout {
				t.Error("the output is kept although the setting is false")
			}
			if got := with.Jobs[0].KeepStdout; got != test.kept {
				t.Errorf("KeepStdout is %t", got)
			}
			if with.JobSetID != without.JobSetID {
				t.Error("the setting has changed the job-set ID")
			}
		})
	}
}
