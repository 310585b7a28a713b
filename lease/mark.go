package lease

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"
)

// recent is the end of the key with the jobs that were granted since a process last wrote its
// whole mark. So a claim writes the names of a few jobs, not of all that run. Versions that do
// not know this key read it as the mark of one more process on the same node.
const recent = "/recent"

// ownMark is this process's mark as the store has it.
type ownMark struct {
	jobs, recent []string  // sorted
	at           time.Time // when jobs was written; zero: it is not known what the store has
}

// markWrite is a change of this process's mark.
type markWrite struct {
	writes []KeyWrite
	result ownMark // once the writes are done
}

// marked notes what the store has.
func (r *Records) marked(own ownMark) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.own = own
}

// wholeMark replaces this process's mark.
func (r *Records) wholeMark(mark Mark) (markWrite, error) {
	key := r.Running + mark.InstanceID
	w := markWrite{writes: []KeyWrite{{Key: key + recent}, {Key: key}}, result: ownMark{jobs: mark.Jobs, at: time.Now()}}
	var err error
	if len(mark.Jobs) > 0 {
		w.writes[1].Value, err = encodeMark(mark)
	}
	return w, err
}

// addToMark writes those jobs of the mark that the store does not have yet. Jobs that have
// ended stay until the whole mark is written.
func (r *Records) addToMark(mark Mark) (markWrite, error) {
	r.mu.Lock()
	own := r.own
	r.mu.Unlock()
	if own.at.IsZero() || time.Since(own.at) >= r.WholeMark {
		return r.wholeMark(mark)
	}
	missing := func(from []string) []string {
		return slices.DeleteFunc(slices.Clone(mark.Jobs), func(job string) bool {
			_, found := slices.BinarySearch(from, job)
			return found
		})
	}
	added := missing(own.jobs)
	if len(added) == 0 || len(missing(slices.Sorted(slices.Values(slices.Concat(own.jobs, own.recent))))) == 0 {
		return markWrite{result: own}, nil
	}
	own.recent, mark.Jobs = added, added
	data, err := encodeMark(mark)
	return markWrite{writes: []KeyWrite{{Key: r.Running + mark.InstanceID + recent, Value: data}}, result: own}, err
}

// encodeMark returns a mark as it is stored: its key has the instance ID.
func encodeMark(mark Mark) ([]byte, error) {
	mark.InstanceID = ""
	return json.Marshal(mark)
}

// Marks returns the running marks among some keys, one for each process. Marks that cannot be
// decoded are skipped; they expire within one lease duration.
func (r *Records) Marks(kvs []KeyValue) []Mark {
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
		marks[i].Jobs = slices.Compact(slices.Sorted(slices.Values(slices.Concat(marks[i].Jobs, mark.Jobs))))
	}
	return marks
}

func (r *Records) listMarks(ctx context.Context) ([]Mark, error) {
	kvs, err := r.KV.List(ctx, r.Running)
	return r.Marks(kvs), err
}

// SetMark implements Store.
func (r *Records) SetMark(ctx context.Context, mark Mark) error {
	whole, err := r.wholeMark(mark)
	if err != nil {
		return err
	}
	done, err := r.KV.Commit(ctx, nil, whole.writes)
	if err == nil && !done {
		err = errors.New("the store rejected this node's running mark")
	}
	if err != nil {
		r.marked(ownMark{})
		return err
	}
	r.marked(whole.result)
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
