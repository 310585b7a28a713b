package scheduler

import "context"

// CancelJob cancels every instance of the job and its retries, and returns after
// their end: ErrUnknownJob, ErrNotRunning, or the error of ctx. It also reaches the
// instances of a job that is no longer configured. The history names via as what cancelled
// them.
func (d *Dispatcher) CancelJob(ctx context.Context, name, via string) error {
	d.mu.Lock()
	e := d.entries[name]
	if e == nil {
		d.mu.Unlock()
		return ErrUnknownJob
	}
	instances := d.markCancelled(e, endCancelled)
	for _, inst := range instances {
		if inst.via == "" { // finish may read it without mu once it is set
			inst.via = via
		}
	}
	d.mu.Unlock()
	if len(instances) == 0 {
		return ErrNotRunning
	}
	d.end(instances...)
	for _, inst := range instances {
		select {
		case <-inst.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// CancelAll cancels every running instance and returns at once; see Drain. After Quiesce it
// also prevents the start of granted firings, because nothing would cancel them.
func (d *Dispatcher) CancelAll() {
	d.mu.Lock()
	if d.phase == phaseQuiesced {
		d.phase = phaseStopped
	}
	var instances []*instance
	for _, e := range d.entries {
		instances = append(instances, d.markCancelled(e, endShutdown)...)
	}
	d.mu.Unlock()
	d.end(instances...)
}

// markCancelled is markEnding, and also ends the retries of a running job. mu is held.
func (d *Dispatcher) markCancelled(e *entry, how ending) []*instance {
	if len(e.instances) > 0 {
		d.cancelRetry(e)
	}
	return e.markEnding(how)
}
