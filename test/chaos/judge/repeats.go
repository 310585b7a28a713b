package judge

import (
	"iter"
	"time"
)

// Attempt identifies what may start only once.
type Attempt struct {
	Job    string
	Firing time.Time // zero for a manual start, which repeats nothing
	Number int
	Node   string // only for a job that runs on every node
}

// Repeats yields each pair of runs that started the same attempt, the earlier one first. All tests of whole agents
// check "no firing runs twice" with it, whatever their type of run is.
func Repeats[R any](runs []R, attemptOf func(R) Attempt) iter.Seq2[R, R] {
	return func(yield func(first, second R) bool) {
		started := map[Attempt][]R{}
		for _, run := range runs {
			attempt := attemptOf(run)
			if attempt.Firing.IsZero() {
				continue
			}
			attempt.Firing = attempt.Firing.UTC() // equal instants must be equal keys
			for _, earlier := range started[attempt] {
				if !yield(earlier, run) {
					return
				}
			}
			started[attempt] = append(started[attempt], run)
		}
	}
}
