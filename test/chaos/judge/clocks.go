package judge

import "time"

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
