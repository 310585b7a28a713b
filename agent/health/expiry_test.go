package health

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestDateFileEnds(t *testing.T) {
	last := time.Date(2030, time.May, 1, 0, 0, 0, 0, time.UTC)
	for now, want := range map[string]bool{"2030-05-02": false, "2030-12-01": false, "2030-12-02": true, "2034-01-01": true} {
		at, _ := time.Parse(time.DateOnly, now)
		assert.Equal(t, want, DateFileEnds(last, at), "whether the file is reported on %s", now)
	}
}

func TestTokenExpires(t *testing.T) {
	issued := time.Date(2030, time.May, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		validDays, age time.Duration
		want           bool
	}{{14, 13, false}, {15, 7, false}, {15, 8, true}, {15, 22, true}, {15, 23, false}} {
		got := TokenExpires(issued, issued.Add(c.validDays*day), issued.Add(c.age*day))
		assert.Equal(t, c.want, got, "whether a token for %d days is reported after %d days", c.validDays, c.age)
	}
}
