package election

import (
	"maps"
	"slices"
)

// The bounds of the @reboot records, so that no peer can fill the memory.
const (
	maxJobSets    = 8      // job-set ids whose records are kept
	maxRanRecords = 10_000 // records under one job-set id that peers may add
)

// oneShot is the record of one @reboot job under one job-set id: it ran, or a node has voted for a
// process that will run it.
type oneShot struct {
	holder  string // instance id; "" if it is not known or not one alone
	granted bool   // by this voter's own vote, which nothing changes
}

// oneShots are the @reboot records by job-set id, in the memory of one process.
type oneShots struct {
	ids  []string // latest first; ids[0] is the current one
	sets map[string]map[string]oneShot
}

func newOneShots() oneShots {
	return oneShots{ids: []string{""}, sets: map[string]map[string]oneShot{"": {}}}
}

func (o *oneShots) current() map[string]oneShot { return o.sets[o.ids[0]] }

// evaluate answers the claim of one job. A record from another node excludes every process but its holder.
func (o *oneShots) evaluate(c VoterContext, r ClaimRequest, job string) (a Answer, isNew bool) {
	record, known := o.sets[r.JobSetID][job]
	switch {
	case known && record.holder == "":
		return Answer{Refusal: RefusedAlreadyRan}, false
	case known && record.holder != r.InstanceID:
		return Answer{Refusal: RefusedTaken, Holder: record.holder}, false
	case record.granted:
		return Answer{}, false
	case 1+c.Exchanged < Quorum(c.Size):
		// This node may have voted before its restart; the peers would have that record.
		return Answer{Refusal: RefusedNotSynced}, false
	}
	return Answer{}, true
}

func (o *oneShots) grant(vote Vote) {
	o.ensure(vote.JobSetID)[vote.Firing.Job] = oneShot{holder: vote.InstanceID, granted: true}
}

// learn merges a record from a peer. Records of two holders refuse both: one of them may have run.
func (o *oneShots) learn(job, holder string) {
	set := o.current()
	known, ok := set[job]
	switch {
	case job == "", known.granted:
	case !ok && len(set) < maxRanRecords:
		set[job] = oneShot{holder: holder}
	case ok && known.holder != holder:
		set[job] = oneShot{}
	}
}

// ensure returns the records under a job-set id, creating them if needed.
func (o *oneShots) ensure(id string) map[string]oneShot {
	if o.sets[id] == nil {
		o.sets[id] = make(map[string]oneShot)
		o.ids = append(o.ids, id)
	}
	return o.sets[id]
}

// SetJobSet makes id the current job-set id, to which the @reboot records that are read and learnt
// refer. Records of the last few ids are kept, for a reload that is reverted.
func (v *Votes) SetJobSet(id string) {
	o := &v.oneShots
	o.ensure(id)
	o.ids = slices.Insert(slices.DeleteFunc(o.ids, func(x string) bool { return x == id }), 0, id)
	for len(o.ids) > maxJobSets {
		delete(o.sets, o.ids[len(o.ids)-1])
		o.ids = o.ids[:len(o.ids)-1]
	}
}

// LearnRan merges a peer's @reboot records: the jobs and, where reported, their holders (may be nil).
// It also records, without holders, the jobs that this node starts without a claim.
// Records under another job-set id, and those beyond the size limit, are ignored.
func (v *Votes) LearnRan(jobSetID string, jobs []string, holders map[string]string) {
	if v.oneShots.ids[0] != jobSetID {
		return
	}
	for _, job := range jobs {
		v.oneShots.learn(job, holders[job])
	}
}

// RanJobs lists the one-shots that have run or were granted under the current job-set id, sorted.
func (v *Votes) RanJobs() []string { return slices.Sorted(maps.Keys(v.oneShots.current())) }

// RanHolders returns the known holders of RanJobs. Sending both lets a claimant keep collecting votes
// after some have been recorded.
func (v *Votes) RanHolders() map[string]string {
	holders := make(map[string]string)
	for job, record := range v.oneShots.current() {
		if record.holder != "" {
			holders[job] = record.holder
		}
	}
	return holders
}
