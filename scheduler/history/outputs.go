package history

import (
	"cmp"
	"container/list"
	"context"
	"encoding/json"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// outputs keeps the last lines of the newest runs, within a limit in bytes.
type outputs struct {
	limit int
	size  int
	byID  map[string]*list.Element // of *output
	order list.List                // oldest first
}

type output struct {
	id    string
	lines []Line
	size  int
}

func (o *outputs) add(id string, lines []Line) {
	o.drop(id)
	size := 0
	for _, l := range lines {
		size += len(l.Text) + 32 // the line's own bookkeeping
	}
	o.byID[id] = o.order.PushBack(&output{id: id, lines: lines, size: size})
	o.size += size
	for o.size > o.limit && o.order.Len() > 0 {
		o.drop(o.order.Front().Value.(*output).id)
	}
}

func (o *outputs) drop(id string) {
	e := o.byID[id]
	if e == nil {
		return
	}
	o.size -= e.Value.(*output).size
	o.order.Remove(e)
	delete(o.byID, id)
}

func (o *outputs) get(id string) []Line {
	e := o.byID[id]
	if e == nil {
		return nil
	}
	return e.Value.(*output).lines
}

// Output returns the last lines of a retained run, if they are still kept. It may wait for the disk.
func (h *DB) Output(job, id string) ([]Line, error) {
	h.mu.RLock()
	lines := slices.Clone(h.records.outputs.get(id))
	isQueued := func(k *record[Run]) bool { return k.hasOutput && k.value.ID == id }
	queued := slices.ContainsFunc(h.records.own.runs.of(job), isQueued) || slices.ContainsFunc(h.records.others.runs.of(job), isQueued)
	h.mu.RUnlock()
	if len(lines) > 0 || h.writer == nil {
		return lines, nil
	}
	read := func() error {
		return h.writer.view(func(tx *bolt.Tx) error {
			if data := bucket(tx, bucketOutput).Get([]byte(id)); data != nil {
				return json.Unmarshal(data, &lines)
			}
			return nil
		})
	}
	err := read()
	if err == nil && len(lines) == 0 && queued { // The output may not be committed yet.
		err = cmp.Or(h.commit(context.Background()), read())
	}
	return lines, err
}
