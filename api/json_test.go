package api

import (
	"testing"
	"time"
)

func TestInstantOfAnyYearCanBeRead(t *testing.T) {
	for _, year := range []int{-1, 10_000} {
		data, _ := At(time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)).MarshalJSON()
		if err := new(Instant).UnmarshalJSON(data); err != nil {
			t.Error(err)
		}
	}
}
