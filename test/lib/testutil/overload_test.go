package testutil

import "testing"

func TestWaitingPercent(t *testing.T) {
	for pressure, want := range map[string]float64{
		"some avg10=99.99 avg60=87.50 avg300=6.92 total=1074289\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=0\n": 87.5,
		"": 0,
	} {
		if got := waitingPercent(pressure); got != want {
			t.Errorf("%q: %v, want %v", pressure, got, want)
		}
	}
}
