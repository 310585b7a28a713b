package election

import (
	"maps"
	"slices"
)

// The bounds of the @reboot records, so that no peer can fill the memory.
const (
	maxJobSets    = 8      // job-set ids whose records are kept
	maxRanRecords = 10_000 // records that peers may add per job-set ID; votes may add the same number again
)

// oneShot records that an @reboot job has run under one job-set ID, or that a node has voted for a process to
// run it.
type oneShot struct {
	holder  string // the instance ID; empty if it is unknown or there are several
	granted bool   // this node cast the vote itself, so the record is final
}

// OneShots holds one process's records of the @reboot jobs that have run or have received a vote, grouped by job-set
// ID. Call SetJobSet before any other method. A OneShots is not safe for concurrent use.
type OneShots struct {
	ids  []string // latest first; ids[0] is the current one
	sets map[string]map[string]oneShot
}

func (o *OneShots) current() map[string]oneShot { return o.sets[o.ids[0]] }

// SetJobSet makes id the current job-set id. Records of the last few ids are kept, in case a reload is
// reverted.
func (o *OneShots) SetJobSet(id string) {
	if o.sets == nil {
		o.sets = make(map[string]map[string]oneShot)
	}
	if o.sets[id] == nil {
		o.sets[id] = make(map[string]oneShot)
	}
	o.ids = slices.Insert(slices.DeleteFunc(o.ids, func(x string) bool { return x == id }), 0, id)
	if len(o.ids) > maxJobSets {
		delete(o.sets, o.ids[maxJobSets])
		o.ids = o.ids[:maxJobSets]
	}
}

// Ballot is a request for votes on one-shots.
type Ballot struct {
	JobSetID string   `json:"job_set_id"`
	Size     int      `json:"size"`            // the claimant's View.ClaimSize
	Probe    bool     `json:"probe,omitempty"` // it asks what the voter would answer; nothing is recorded
	Jobs     []string `json:"jobs"`
	// A voter with the same PortableID or AppliedID treats the ballot's JobSetID as equal to its own. Only a worker
	// sends AppliedID.
	PortableID string `json:"portable_id,omitempty"`
	AppliedID  string `json:"applied_id,omitempty"`
}

// Vote answers an instance's ballot and records the votes that it grants. The argument v is the voter's view.
// The argument exchanged is the number of peers whose records for the current job-set ID the voter has merged
// since it started.
func (o *OneShots) Vote(v *View, exchanged int, instanceID string, b Ballot) []Answer {
	answers, set := make([]Answer, len(b.Jobs)), o.current()
	for i, job := range b.Jobs {
		switch record, known := set[job]; {
		case !v.ElectLeader() || v.Worker() || v.Conflicts().With(instanceID) || b.Size != v.ClaimSize():
			answers[i].Refusal = RefusedConflict
		case b.JobSetID != o.ids[0]:
			answers[i].Refusal = RefusedJobSet
		case known && record.holder == "":
			answers[i].Refusal = RefusedAlreadyRan
		case known && record.holder != instanceID:
			answers[i] = Answer{Refusal: RefusedTaken, Holder: record.holder}
		case !known && len(set) >= 2*maxRanRecords:
			answers[i].Refusal = RefusedTooMany
		case !record.granted && 1+exchanged < Quorum(b.Size):
			// This node may have voted before its restart; the peers would have that record.
			answers[i].Refusal = RefusedNotSynced
		default:
			answers[i].Granted = true
			if !b.Probe {
				set[job] = oneShot{holder: instanceID, granted: true}
			}
		}
	}
	return answers
}

// LearnRan merges a peer's records of the @reboot jobs that have run. The holders map, which may be nil, says
// which process holds each job. It also records, without holders, the jobs that this node starts without a
// claim. If a job is recorded for two different holders, both are refused, because either may have run it.
// Records under another job-set id, and those beyond the size limit, are ignored.
func (o *OneShots) LearnRan(jobSetID string, jobs []string, holders map[string]string) {
	set := o.current()
	for _, job := range jobs {
		switch record, known := set[job]; {
		case jobSetID != o.ids[0], job == "", record.granted:
		case !known && len(set) < maxRanRecords:
			set[job] = oneShot{holder: holders[job]}
		case known && record.holder != holders[job]:
			set[job] = oneShot{}
		}
	}
}

// RanJobs lists the one-shots that have run or were granted under the current job-set id, sorted.
func (o *OneShots) RanJobs() []string { return slices.Sorted(maps.Keys(o.current())) }

// RanHolders returns the known holders of RanJobs. Peers need the holders so that they can still vote for a
// claimant whose earlier votes they have recorded.
func (o *OneShots) RanHolders() map[string]string {
	holders := make(map[string]string)
	for job, record := range o.current() {
		if record.holder != "" {
			holders[job] = record.holder
		}
	}
	return holders
}
