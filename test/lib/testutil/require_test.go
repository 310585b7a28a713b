package testutil

import "testing"

// recorder notes how a test would have ended.
type recorder struct {
	testing.TB
	ended []string
}

func (r *recorder) Skip(...any)  { r.ended = append(r.ended, "skipped") }
func (r *recorder) Fatal(...any) { r.ended = append(r.ended, "failed") }

func TestMissingFailsInCI(t *testing.T) {
	for ci, want := range map[string]string{"": "skipped", "false": "skipped", "true": "failed"} {
		t.Setenv("CI", ci)
		r := &recorder{TB: t}
		if Program(r, "/nonexistent", "none"); r.ended[0] != want {
			t.Errorf("CI=%q: %s, want %s", ci, r.ended[0], want)
		}
	}
}
