package run

import "time"

// Moment is an instant by the time since the machine booted. Unlike the wall clock, this clock cannot be set, and
// unlike a process's monotonic clock, it has the same meaning for the next agent. Its JSON form is stored.
type Moment struct {
	Boot string        `json:"boot"` // as in Identity
	At   time.Duration `json:"at"`
}

// Ago returns the moment at the given time before now.
func Ago(age time.Duration) Moment {
	now := currentMoment()
	now.At -= age
	return now
}

// Age returns the time since the moment. The time is unknown after a reboot, and on systems without such a clock.
func (m Moment) Age() (age time.Duration, known bool) {
	now := currentMoment()
	if m.Boot == "" || m.Boot != now.Boot || m.At > now.At {
		return 0, false
	}
	return now.At - m.At, true
}

// IsOfEarlierBoot reports whether the machine is known to have rebooted since the process started.
func (id Identity) IsOfEarlierBoot() bool {
	boot := currentMoment().Boot
	return id.Boot != "" && boot != "" && id.Boot != boot
}
