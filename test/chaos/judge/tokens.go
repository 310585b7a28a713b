package judge

// staleToken checks that the fencing token of a Leader job increases with each run. The order of two grants is known if
// the later run is a retry of the earlier one, or was not due yet when the earlier one started.
func staleToken(e *Evidence) Verdict {
	var v Verdict
	// Version 0.12 gives all runs under one lease the same token.
	mayRepeat := e.Setup.Upgrades && e.Setup.Store != ""
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.Policy == Leader }) {
		runs := filter(e.runsOf(j.Name), func(r Run) bool { return r.Token != 0 })
		v.Cases += len(runs)
		for i, later := range runs {
			for _, earlier := range runs[:i] {
				isRetry := !later.Firing.IsZero() && later.Firing.Equal(earlier.Firing) && later.Attempt > earlier.Attempt && !e.manual(later)
				isNewer := later.Firing.After(earlier.Start) && !e.hadWrongClock(later)
				if later.Token == earlier.Token && !mayRepeat || later.Token < earlier.Token && (isRetry || isNewer) {
					v.run(later, "has the token %d, after %d at %s", later.Token, earlier.Token, earlier.Start)
					break
				}
			}
		}
	}
	return v
}
