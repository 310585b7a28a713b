package gossip

import (
	"errors"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/gossip/states"
)

const (
	// A write counts as hanging after diskChecks checks. Counting checks instead of measuring time keeps a process that
	// was frozen from blaming its disk.
	diskChecks, diskCheckEvery = 6, 500 * time.Millisecond
	diskRetry                  = 500 * time.Millisecond // after a failure
	diskLogEvery               = time.Minute            // between two log lines about failures
)

var errDiskHangs = errors.New("the disk has not completed a write in " + (diskChecks * diskCheckEvery).String())

// disk writes the states file of a Replica in the background, and delays the messages that depend on each write. The
// node can therefore write to a majority of the other nodes while its own disk is slow. While the disk fails or hangs,
// the node does not answer requests.
type disk struct {
	r       *Replica
	file    *states.File // nil without a data directory
	done    chan error   // the result of the write that is under way
	failure atomicError  // the only field that other goroutines use
	log     limiter

	writing, next *diskBatch // the current and the next batch; either may be nil
	incomplete    bool       // changes were dropped during a failure, so the next write must be a full snapshot
	age           core.Time  // Disk.Age in the file
	checks        int        // how often the current write has been found unfinished
	wakeAt        core.Time  // the uptime of the next check, or of the next attempt after a failure
}

// diskBatch holds the changes that share a sync, and the messages that wait for that sync.
type diskBatch struct {
	cells []register.Cell
	held  []register.Message
}

func (d *disk) failed() bool { return d.failure.load() != nil }

// DiskFailure returns why this node cannot store the states of the jobs at present, or nil.
func (m *Manager) DiskFailure() error {
	if m.replica == nil {
		return nil
	}
	return m.replica.disk.failure.load()
}

// take carries out the effects of a step. It returns how soon it must be called again, or 0 if no timer is needed.
func (d *disk) take(e register.Effects, beats bool) (sleep core.Time) {
	r, now := d.r, d.r.now.Uptime
	if d.writing != nil && d.checks < diskChecks && now >= d.wakeAt {
		d.checks++
		d.wakeAt = now + millis(diskCheckEvery)
		if d.checks == diskChecks {
			d.fail(errDiskHangs)
		}
	}
	// The disk's age is first stored when it exceeds margin, and then each time it has doubled.
	due := e.Sync != nil || beats && (r.renamed || d.failed() || r.age() >= max(margin, 2*d.age))
	if due && d.file != nil && d.next == nil {
		d.next = new(diskBatch)
	}
	if e.Sync != nil && d.next != nil && !d.incomplete {
		d.next.cells = append(d.next.cells, e.Sync.Cells...)
	}
	for _, m := range e.Send {
		d.send(m)
	}
	if d.writing == nil && d.next != nil && now >= d.wakeAt {
		d.begin()
	}
	if d.writing == nil && d.next == nil || d.checks == diskChecks {
		return 0
	}
	return d.wakeAt - now
}

// send passes on a message once all earlier changes are durable.
func (d *disk) send(m register.Message) {
	after := d.next
	if after == nil {
		after = d.writing
	}
	switch {
	case d.failed():
		m.Replies = nil
		if m.Beat != nil {
			m.Beat = &register.Beat{} // see inlet
		}
	case after != nil:
		rest := m
		rest.Requests, m.Replies, m.Beat = nil, nil, nil // requests do not depend on this node's disk
		after.held = append(after.held, rest)
		if len(m.Requests) == 0 {
			return
		}
	}
	d.r.send(m)
}

// begin starts to write the next batch.
func (d *disk) begin() {
	c, all := d.content(d.next.cells)
	d.writing, d.next, d.wakeAt = d.next, nil, d.r.now.Uptime+millis(diskCheckEvery)
	if all {
		d.checks = -diskChecks // a new file needs two syncs
	}
	go func() { // written or close receives its result
		if await := d.r.cfg.AwaitDisk; await != nil {
			await()
		}
		d.done <- d.file.Write(c, all)
	}()
}

// content returns the arguments for the next write.
func (d *disk) content(changed []register.Cell) (c states.Content, all bool) {
	r := d.r
	c.Disk, all = register.Disk{Members: r.node.Members(), Cells: changed}, d.incomplete || d.file.NeedsAll()
	if all {
		c.Disk = r.node.Snapshot()
	}
	c.Age = r.age()
	if all || r.renamed {
		c.Node, c.Names = r.cfg.NodeName, r.names
	}
	r.renamed, d.incomplete, d.age = false, false, c.Age
	return c, all
}

// written handles the result of a write, and sends the messages that waited for it.
func (d *disk) written(err error) {
	if err != nil {
		d.fail(err)
	}
	held := d.writing.held
	d.writing, d.checks, d.wakeAt = nil, 0, 0
	if d.incomplete {
		d.wakeAt = d.r.now.Uptime + millis(diskRetry)
	} else if d.failed() {
		d.log.reset()
		d.r.log.Info("the storage of the states has recovered")
		d.failure.store(nil)
		d.advertise()
	}
	for _, m := range held {
		d.r.send(m)
	}
}

// fail marks the disk as failed, and drops the pending changes and messages.
func (d *disk) fail(err error) {
	if more, ok := d.log.allow(time.Now(), diskLogEvery); ok {
		d.r.log.Error("cannot store the states of the jobs: this node does not count toward a majority until storage recovers", "error", err, "more", more)
	}
	known := d.failed()
	d.writing.held, d.next, d.incomplete = nil, new(diskBatch), true
	d.failure.store(err)
	if !known {
		d.advertise()
	}
}

// advertise tells the other nodes whether the disk works.
func (d *disk) advertise() {
	d.r.m.table.update(func(s *ownState) { s.Impaired = d.failed() })
	d.r.beatWithin(beatSoon)
}

// close stores all changes with the age, and closes the file.
func (d *disk) close() error {
	if d.file == nil {
		return nil
	}
	if d.writing != nil && <-d.done != nil {
		d.incomplete = true
	}
	var changed []register.Cell
	if d.next != nil {
		changed = d.next.cells
	}
	err := errors.Join(d.file.Write(d.content(changed)), d.file.Close())
	d.file, d.writing, d.next = nil, nil, nil
	return err
}
