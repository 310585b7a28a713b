package run

import (
	"fmt"
	"strings"
	"time"
)

// DurationText formats a duration for people, such as "250 ms", "1.5 s", "10 m" or "1 h 30 m". From a minute on,
// it is rounded to seconds.
func DurationText(d time.Duration) string {
	if ms := d.Round(time.Millisecond); ms < time.Second {
		return fmt.Sprint(ms.Milliseconds(), " ms")
	}
	if tenths := d.Round(time.Second / 10); tenths < time.Minute {
		return fmt.Sprintf("%.3g s", tenths.Seconds())
	}
	var parts []string
	d = d.Round(time.Second)
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		if d >= unit {
			parts, d = append(parts, fmt.Sprintf("%d %c", d/unit, "dhms"[i])), d%unit
		}
	}
	return strings.Join(parts, " ")
}
