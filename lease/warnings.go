package lease

import (
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
)

// A failing store is retried continuously. The same error is logged once per repeatWarning, a
// different one at most once per changeWarning.
const (
	changeWarning = 10 * time.Second
	repeatWarning = 10 * time.Minute
)

// warnings limits how often failures of one kind are logged. The zero value is ready.
type warnings struct {
	last    string // the last error that was logged, without its digits
	at      time.Duration
	omitted int // failures since then
}

// warn logs a failure, subject to the rate limit. now is monotonic time.
func (w *warnings) warn(log hclog.Logger, now time.Duration, message string, err error, args ...any) {
	// Times and addresses differ from one attempt to the next.
	text := strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, err.Error())
	wait := changeWarning
	if text == w.last {
		wait = repeatWarning
	}
	if w.last != "" && now-w.at < wait {
		w.omitted++
		return
	}
	args = append(args, "error", err)
	if w.omitted > 0 {
		args = append(args, "failures-not-logged", w.omitted)
	}
	log.Warn(message, args...)
	*w = warnings{last: text, at: now}
}
