package lease

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
)

// recent is the end of the key with the jobs that were granted since a process last wrote its
// whole mark. So a claim writes the names of a few jobs, not of all that run. Versions that do
// not know this key read it as the mark of one more process on the same node.
const recent = "/recent"

// ownMark is this process's mark as the store has it.
type ownMark struct {
	jobs, recent []string  // sorted
	at           time.Time // when jobs was written
}

// wholeMark returns the writes that replace this process's mark, and their result.
func (r *Records) wholeMark(mark Mark) ([]KeyWrite, *ownMark) {
	whole := KeyWrite{Key: r.Running + mark.InstanceID}
	if len(mark.Jobs) > 0 {
		whole.Value = encodeMark(mark)
	}
	return []KeyWrite{{Key: whole.Key + recent}, whole}, &ownMark{jobs: mark.Jobs, at: time.Now()}
}

// addToMark writes those jobs of the mark that the store does not have yet. Jobs that have
// ended stay until the whole mark is written.
func (r *Records) addToMark(mark Mark) ([]KeyWrite, *ownMark) {
	own := r.own.Load()
	if own == nil || time.Since(own.at) >= r.WholeMark {
		return r.wholeMark(mark)
	}
	if mark.Jobs = without(mark.Jobs, own.jobs); len(without(mark.Jobs, own.recent)) == 0 {
		return nil, own
	}
	write := KeyWrite{Key: r.Running + mark.InstanceID + recent, Value: encodeMark(mark)}
	return []KeyWrite{write}, &ownMark{jobs: own.jobs, recent: mark.Jobs, at: own.at}
}

// commitWithMark is KV.Commit for the writes and those that add the mark, unless that is nil.
func (r *Records) commitWithMark(ctx context.Context, hold Hold, writes []KeyWrite, mark *Mark) (done bool, err error) {
	if mark == nil {
		revision, err := r.KV.Commit(ctx, &hold, writes)
		return revision != 0, err
	}
	add, own := r.addToMark(*mark)
	revision, err := r.KV.Commit(ctx, &hold, append(writes, add...))
	if done = revision != 0; done {
		r.own.Store(own)
	} else if err != nil {
		r.own.Store(nil)
	}
	return done, err
}

// without returns the jobs that are not in the sorted list.
func without(jobs, sorted []string) []string {
	return slices.DeleteFunc(slices.Clone(jobs), func(job string) bool {
		_, found := slices.BinarySearch(sorted, job)
		return found
	})
}

// encodeMark returns a mark as it is stored: its key has the instance ID.
func encodeMark(mark Mark) []byte {
	mark.InstanceID = ""
	return JSON(mark)
}

// marks returns the running marks among some keys, one for each process. Marks that cannot be
// decoded are skipped; they expire within one lease duration.
func (r *Records) marks(kvs []KeyValue) []Mark {
	marks := []Mark{}
	for _, kv := range kvs {
		name, ok := strings.CutPrefix(kv.Key, r.Running)
		if !ok {
			continue
		}
		var mark Mark
		if err := json.Unmarshal(kv.Value, &mark); err != nil {
			r.Log.Warn("ignoring invalid running mark", "key", kv.Key, "error", err)
			continue
		}
		mark.InstanceID = strings.TrimSuffix(name, recent)
		i := slices.IndexFunc(marks, func(m Mark) bool { return m.InstanceID == mark.InstanceID })
		if i < 0 {
			marks = append(marks, mark)
			continue
		}
		marks[i].Beat = max(marks[i].Beat, mark.Beat)
		marks[i].Jobs = union(marks[i].Jobs, mark.Jobs)
	}
	return marks
}

// withMarks completes the result of a claim. The marks are read after this process's mark was
// written: of two processes that claim, at least one sees the other's.
func (r *Records) withMarks(ctx context.Context, verdicts []election.Verdict, written *Mark) ([]election.Verdict, []Mark, error) {
	if written == nil {
		return verdicts, nil, nil
	}
	kvs, err := r.KV.List(ctx, r.Running)
	if err != nil {
		return nil, nil, err // a retry grants the same firings again
	}
	return verdicts, r.marks(kvs), nil
}

// SetMark implements Store.
func (r *Records) SetMark(ctx context.Context, mark Mark) error {
	writes, own := r.wholeMark(mark)
	if done, err := r.KV.Commit(ctx, nil, writes); done == 0 {
		r.own.Store(nil)
		return cmp.Or(err, errors.New("the store rejected this node's running mark"))
	}
	r.own.Store(own)
	return nil
}

// DropMarks implements Store.
func (r *Records) DropMarks(ctx context.Context, instances []string) error {
	for _, instance := range instances {
		key := r.Running + instance
		if _, err := r.KV.Commit(ctx, nil, []KeyWrite{{Key: key}, {Key: key + recent}}); err != nil {
			return err
		}
	}
	return nil
}
