package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestLatestLast(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	repair := Run{ID: "repair", Outcome: Success, Firing: at(1), RepeatedAt: at(5), StartedAt: at(5), FinishedAt: at(6)}
	for name, c := range map[string]struct {
		late Run
		want string
	}{
		"the repeated run fails later":     {Run{Outcome: Failure, Firing: at(1), StartedAt: at(1)}, "repair"},
		"an earlier loss is noticed later": {Run{Outcome: Lost, Firing: at(2), StartedAt: at(2)}, "repair"},
		"a later run is lost":              {Run{Outcome: Lost, Firing: at(7), StartedAt: at(7)}, "late"},
		"another firing fails later":       {Run{Outcome: Failure, Firing: at(2), StartedAt: at(2)}, "late"},
	} {
		c.late.ID, c.late.FinishedAt = "late", at(9)
		if got := LatestLast([]*Run{&repair, &c.late}); got[1].ID != c.want || got[0].ID == c.want {
			t.Errorf("%s: the order is %s, %s", name, got[0].ID, got[1].ID)
		}
	}
}

func TestDroppedRetryDoesNotHideTheFiringThatDisplacedIt(t *testing.T) {
	success := &Run{ID: "success", Firing: minute(5), Attempt: 1, Outcome: Success, StartedAt: minute(5), FinishedAt: minute(5)}
	dropped := &Run{ID: "dropped", Firing: minute(3), Attempt: 9, Outcome: Cancelled, FinishedAt: minute(5).Add(1)}
	assert.Equal(t, []*Run{dropped, success}, LatestLast([]*Run{success, dropped}))
}
