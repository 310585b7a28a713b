package run

import (
	"testing"
	"time"
)

func TestDurationText(t *testing.T) {
	for text, want := range map[string]string{
		"0s": "0 ms", "250ms": "250 ms", "999.7ms": "1 s", "1.54s": "1.5 s", "59.9s": "59.9 s", "59.97s": "1 m",
		"10m": "10 m", "90s": "1 m 30 s", "1h30m": "1 h 30 m", "49h5s": "2 d 1 h 5 s",
	} {
		d, err := time.ParseDuration(text)
		if got := DurationText(d); err != nil || got != want {
			t.Errorf("%s is %q, want %q (%v)", text, got, want, err)
		}
	}
}
