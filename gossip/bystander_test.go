package gossip

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestBystandersHearLessOftenWhileAPoolKeepsChanging(t *testing.T) {
	const peers = 800 // The shortest pause is ten seconds.
	var pace bystanderPace
	began := time.Now()
	// announced tries to announce a change at some interval, and returns the seconds at which that was allowed.
	announced := func(from, to, interval int) (seconds []int) {
		for second := from; second < to; second += interval {
			if pace.allow(began.Add(time.Duration(second)*time.Second), peers) {
				seconds = append(seconds, second)
			}
		}
		return seconds
	}
	assert.Equal(t, []int{0, 10, 30, 70, 150, 310, 470}, announced(0, 471, 1), "announcements of constant changes")
	assert.Equal(t, []int{700, 715, 730}, announced(700, 731, 15), "announcements of occasional changes after a calm")
}
