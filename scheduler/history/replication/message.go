package replication

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// message is what one node sends to another. Its parts are independent.
type message struct {
	// Changes are new records of the sender.
	Changes *history.Batch `json:"changes,omitempty"`
	// Marks says up to which number the sender has the changes of each replica. The reply contains the later changes.
	Marks  map[string]uint64      `json:"marks,omitempty"`
	Pauses []history.ClusterPause `json:"pauses,omitempty"`
	// Room limits the changes in the reply to Marks.
	Room     batchSize               `json:"room,omitempty"`
	Silences []history.Silence       `json:"silences,omitempty"`
	Planned  []history.PlannedPeriod `json:"planned,omitempty"`
	// Seen is the sender's information about itself.
	Seen *history.Seen `json:"seen,omitempty"`
	// Output asks for the output of a run.
	Output *outputOf `json:"output,omitempty"`
	// Question is for Config.Answer.
	Question json.RawMessage `json:"question,omitempty"`
	// Excerpt takes the place of Marks for a confined worker. Fetch tells such a worker to send an ExcerptQuery.
	Excerpt *ExcerptQuery `json:"excerpt,omitempty"`
	Fetch   bool          `json:"fetch,omitempty"`
	// Missing lists the changes that the writer of this page has missed, by replica ID. Older answers such requests from
	// the pages of other nodes.
	Missing map[string][]history.Range `json:"missed,omitempty"`
	Older   []history.Batch            `json:"older,omitempty"`
	// Former has the replica IDs that the writer of this page had before it lost its data, newest first. Their pages are
	// gone, but a state may still name them.
	Former []string `json:"former,omitempty"`
	// FormerUpto is the number of the last change on the page of Former[0], so that a reader can detect missed changes.
	FormerUpto uint64 `json:"formerUpto,omitempty"`
	// Orphans asks for the changes of former replicas of other nodes. All nodes answer in Older.
	Orphans []history.Request `json:"orphans,omitempty"`
	// Essentials are records of any replica for a new node; see pack.
	Essentials []byte `json:"essentials,omitempty"`
}

// outputOf names a run.
type outputOf struct {
	Job string `json:"job"`
	Run string `json:"run"`
}

// reply answers a message.
type reply struct {
	ReplicaID string `json:"origin"`
	Node      string `json:"node"`
	// Has is the number up to which the replying node has the sender's changes.
	Has     uint64                 `json:"has"`
	Changes []history.Batch        `json:"changes,omitempty"`
	More    bool                   `json:"more,omitempty"` // there are more changes to ask for
	Pauses  []history.ClusterPause `json:"pauses,omitempty"`
	Seen    *history.Seen          `json:"seen,omitempty"` // as in message
	Output  []history.Line         `json:"output,omitempty"`
	Answer  json.RawMessage        `json:"answer,omitempty"`
	Excerpt excerpt                `json:"excerpt,omitzero"`

	Silences []history.Silence `json:"silences,omitempty"`
	// MergedSilences confirms message.Silences.
	MergedSilences bool `json:"mergedSilences,omitempty"`

	Planned []history.PlannedPeriod `json:"planned,omitempty"`
	// MergedPlanned confirms message.Planned.
	MergedPlanned bool `json:"mergedPlanned,omitempty"`
}

// Serve answers a message of another node. Messages that are malformed are an error, and
// change nothing.
func (r *Replicator) Serve(process string, body json.RawMessage) (answer json.RawMessage, err error) {
	var m message
	if err := json.Unmarshal(body, &m); err != nil {
		return nil, errors.New("malformed message")
	}
	db := r.cfg.History
	replicaID, _ := db.ReplicaID()
	out := reply{ReplicaID: replicaID, Node: r.cfg.Node()}
	r.storeSeen(process, m.Seen)
	if m.Changes != nil {
		missing, err := r.merge(m.Changes)
		if err != nil {
			return nil, err
		}
		if missing && len(m.Changes.Entries) > 0 {
			r.Met(process) // asks for what is missing
		}
		out.Has = db.Replica.Mark(m.Changes.ReplicaID)
		r.checkOverflow(process, m.Changes, out.Has)
	}
	if m.Excerpt != nil {
		r.serveExcerpt(process, &m, &out)
	}
	if m.Fetch {
		r.Met(process)
	}
	r.pauses.merge(m.Pauses)
	r.mergeSilences(m.Silences)
	out.MergedSilences = len(m.Silences) > 0
	r.mergePlanned(m.Planned)
	out.MergedPlanned = len(m.Planned) > 0
	if m.Marks != nil {
		out.Pauses, out.Silences, out.Planned, out.Seen = r.state()
		room := min(m.Room.bytes(), maxBody-size(out))
		out.Changes, out.More = r.missingChanges(m.Marks, max(room, minChanges))
	}
	if m.Output != nil {
		out.Output, err = r.cfg.Output(m.Output.Job, m.Output.Run)
		if err != nil {
			return nil, errors.New("the output cannot be read")
		}
	}
	if m.Question != nil {
		out.Answer, err = r.cfg.Answer(process, m.Question)
		if err != nil {
			return nil, errors.New("the request failed")
		}
	}
	return json.Marshal(out)
}

// missingChanges returns the changes that a node with the given marks is missing, in about room bytes.
func (r *Replicator) missingChanges(marks map[string]uint64, room int) (batches []history.Batch, more bool) {
	for replicaID, upto := range r.cfg.History.Replica.Marks() {
		if marks[replicaID] >= upto {
			continue
		}
		if room <= 0 {
			return batches, true
		}
		b, body, _ := r.batch(replicaID, marks[replicaID], room) // Serve reports encoding errors
		if len(body) > room && len(batches) > 0 {                // only the first batch may exceed the room
			return batches, true
		}
		batches = append(batches, b)
		more = more || b.Upto < upto
		room -= len(body)
	}
	return batches, more
}

// merge validates and merges a batch, and announces the new entries. It reports whether earlier changes are missing.
func (r *Replicator) merge(b *history.Batch) (missing bool, err error) {
	if !wellFormed(b) {
		return false, errMalformed
	}
	news, missing := r.cfg.History.Replica.Merge(*b)
	if len(news) > 0 {
		r.cfg.OnRemoteRecords(news)
		r.remindFollowers(news)
	}
	return missing, nil
}

// Limits on input from other nodes.
const (
	maxName = history.MaxName // characters of the name of a job or a node, or of an ID
	maxText = history.MaxText // bytes of a reason
)

var errMalformed = errors.New("the records are malformed")

// wellFormed reports whether the names and texts of a batch are within these limits.
func wellFormed(b *history.Batch) bool {
	return election.Printable(b.ReplicaID, maxName) && election.Printable(b.Node, maxName) && !slices.ContainsFunc(b.Entries, malformedEntry)
}

// malformedEntry reports whether an entry violates these limits. Nodes reject any message that contains such an entry.
func malformedEntry(e history.Entry) bool {
	switch {
	case e.Missed != nil && !wellFormedMiss(e.Missed):
		return true
	case e.Alarm != nil && !wellFormedAlarm(e.Alarm):
		return true
	}
	return e.Run != nil && !wellFormedRun(e.Run)
}

func wellFormedMiss(m *history.Missed) bool {
	return election.Printable(m.Job, maxName) && len(m.Reason) <= maxText && len(m.Code) <= maxName
}

func wellFormedAlarm(a *history.Alarm) bool {
	validKey := election.Printable(a.Check, maxName) && max(len(a.Job), len(a.Node), len(a.Fold.Into)) <= 4*maxName
	validState := len(a.Problem) <= maxName && len(a.By) <= maxName && len(a.Unsent) <= maxText
	validFold := max(len(a.Fold.Error), len(a.Fold.Line), len(a.Fold.Errors)) <= maxText
	return validKey && validState && validFold
}

func wellFormedRun(r *history.Run) bool {
	validNames := election.Printable(r.Job, maxName) && election.Printable(r.ID, maxName) && len(r.Node) <= 4*maxName
	validCodes := len(r.Trigger) <= maxName && len(r.Outcome) <= maxName && len(r.Code) <= maxName
	validTexts := len(r.FailReason) <= maxText && max(len(r.FirstErrors), len(r.ErrorLine)) <= maxText && len(r.Notes) <= maxName
	return validNames && validCodes && validTexts
}

// malformedPause is malformedEntry for a pause.
func malformedPause(p history.ClusterPause) bool { return !election.Printable(p.Job, maxName) }
