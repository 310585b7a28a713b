package judge

import (
	"slices"
	"time"
)

// earlyLimit is how long before its firing a Leader job may start while one clock is wrong.
const earlyLimit = time.Minute

// earlyStart checks that one wrong clock does not start a Leader job early. The jobs read the true time.
func earlyStart(e *Evidence) Verdict {
	var v Verdict
	for _, r := range filter(e.Runs, func(r Run) bool { return e.job(r.Job).Policy == Leader }) {
		v.Cases++
		if early := r.Firing.Sub(r.Start); early > earlyLimit {
			v.run(r, "started %v early", early.Round(time.Second))
		}
	}
	return v
}

// hadWrongClock reports whether the clock of a run's agent may have been wrong when it decided to start the run.
func (e *Evidence) hadWrongClock(r Run) bool {
	return e.hit(r.Node, r.Start.Add(-slack), r.Start, WrongClock)
}

// endedWithSlowClock reports whether the clock of a run's agent was behind when the run ended. The delay of a retry
// counts from the end on that clock.
func (e *Evidence) endedWithSlowClock(r Run) bool {
	return slices.ContainsFunc(e.faults(r.Node, r.End, r.End, WrongClock), func(f Fault) bool { return f.Shift < 0 })
}
