package lease

import "time"

// holdState is this process's hold on the record, with its deadlines.
type holdState struct {
	hold     *Hold         // nil: none
	renewed  time.Duration // when the newest successful renewal was sent
	next     time.Duration // when the next renewal is due
	lowGrant bool          // the granted duration is below the floor, and that was logged
}

// begin records a hold or a renewal that was requested at sent.
func (x *holdState) begin(c *Config, hold Hold, sent time.Duration) {
	t := c.Timing
	x.hold = &hold
	x.renewed = sent
	scaledInterval := time.Duration(float64(t.Renew) * hold.Duration.Seconds() / t.Duration.Seconds())
	x.next = sent + min(t.Renew, scaledInterval)
	// On Kubernetes, slow renewals without a break would hold up all other writes.
	x.next = max(x.next, sent+min(2*(c.Clock()-sent), hold.Duration/3))
	low := hold.Duration < t.Floor
	if low && !x.lowGrant {
		c.Logger.Warn("granted lease duration is too short: Leader jobs stay idle", "granted", hold.Duration, "needed", t.Floor)
	} else if !low && x.lowGrant {
		c.Logger.Info("granted lease duration is long enough again", "granted", hold.Duration)
	}
	x.lowGrant = low
}

// leadsUntil returns when this process must stop leading unless it renews its hold.
func (x *holdState) leadsUntil() time.Duration { return x.renewed + x.hold.Duration - ClockMargin }

// observation is the record as this process last read it. Timestamps written by other machines are not trusted.
type observation struct {
	snapshot    Snapshot
	recordSince time.Duration // when this process first saw this version
	// deletedHeldUntil is the time until which a record deleted by a third party still counts as held, because its
	// holder may not have noticed yet.
	deletedHeldUntil time.Duration
}

// replace records the result of a read.
func (o *observation) replace(s Snapshot, now time.Duration) {
	before, after := o.snapshot.Record, s.Record
	switch {
	case after.Holder != "" || after.Released:
		o.deletedHeldUntil = 0
	case before.Holder != "" && !before.Own && before.TTL > 0: // a third party has deleted it
		o.deletedHeldUntil = o.recordSince + before.TTL
	}
	if after.HolderID != before.HolderID || after.Version != before.Version {
		o.recordSince = now
	}
	o.snapshot = s
}

// free reports whether this process may request the record.
func (o *observation) free(now time.Duration) bool {
	r := o.snapshot.Record
	vacant := r.Holder == "" && now >= o.deletedHeldUntil
	expired := r.TTL > 0 && now >= o.recordSince+r.TTL
	return vacant || r.Own || expired
}
