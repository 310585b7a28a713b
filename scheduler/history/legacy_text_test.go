package history

import (
	"encoding/json"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestFactsFromFieldsOrLegacyTexts(t *testing.T) {
	for name, tt := range map[string]struct {
		run, missed string
		want        bool
	}{
		"fields":      {`{"out_of_memory":true}`, `{"manual":true}`, true},
		"version 0.4": {`{"fail_reason":"retcode=137 (out of memory)"}`, `{"reason":"manual start: it runs"}`, true},
		"neither":     {`{"fail_reason":"retcode=137"}`, `{"reason":"it runs"}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			var run Run
			testutil.Must(t, json.Unmarshal([]byte(tt.run), &run))
			if got := run.FailedOutOfMemory(); got != tt.want {
				t.Errorf("FailedOutOfMemory is %t", got)
			}
			var missed Missed
			testutil.Must(t, json.Unmarshal([]byte(tt.missed), &missed))
			if got := missed.IsManual(); got != tt.want {
				t.Errorf("IsManual is %t", got)
			}
		})
	}
}
