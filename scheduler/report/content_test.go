package report

import (
	"strings"
	"testing"
)

func TestDefaultBodyHasDescription(t *testing.T) {
	for _, hook := range []Hook{OnFailure, OnMiss, OnApproval} {
		r := &Report{Hook: hook, Job: "j", Node: "a", Description: "Ask {{ name }}."}
		_, body, err := r.variables().message(nil, nil)
		if err != nil || !strings.Contains(body, "node a.\nAsk {{ name }}.\n") {
			t.Errorf("%s: %q, %v", hook, body, err)
		}
	}
}
