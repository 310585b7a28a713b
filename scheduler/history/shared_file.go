package history

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"

	bolt "go.etcd.io/bbolt"
)

// all returns everything that the file has of other nodes, and what is owed. The first letter of a
// key says what it is: r, a run; m, a missed firing (both by origin and number); h, the mark of an
// origin; p, the pause of a job on all nodes; w, the owed firings of a job; j, Watch.Jobs; b, Watch.Backend;
// s, Sheets; a, an
// Alarm, of this node too; o, the output of a run, which is kept beside the output of this node's own. mu is held.
func (m *Memory) all() map[string]any {
	all, o := make(map[string]any), &m.others
	for job, owed := range m.owed {
		all["w"+job] = &owed
	}
	all["j"], all["b"], all["s"] = m.watch.Jobs, m.watch.Backend, m.sheets
	for key, k := range m.alarms {
		all["a"+key] = &storedAlarm{k.origin, k.number, k.value}
	}
	for _, r := range o.runs.byJob {
		for _, k := range r.items {
			all[sharedKey("r", k.origin, k.number)] = &k.value
		}
	}
	for _, k := range o.started.byID {
		all[sharedKey("r", k.origin, k.number)] = &k.value
	}
	for _, r := range o.missed.byJob {
		for _, k := range r.items {
			all[sharedKey("m", k.origin, k.number)] = &k.value
		}
	}
	for origin, k := range o.marks {
		all["h"+origin] = &k
	}
	for job, p := range o.pauses {
		all["p"+job] = &p
	}
	return all
}

// writeShared puts the changes to the records of other nodes into the file.
func (b *batch) writeShared(tx *bolt.Tx) error {
	for key, value := range b.shared {
		bucket := tx.Bucket(bucketCluster)
		if key[0] == 'o' {
			bucket, key = tx.Bucket(bucketOutput), key[1:]
		}
		var err error
		if value == nil {
			err = bucket.Delete([]byte(key))
		} else {
			err = putJSON(bucket, []byte(key), value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// loadShared reads the records of other nodes, and the name of this store among them.
func (f *File) loadShared(tx *bolt.Tx) error {
	m := f.Memory
	err := tx.Bucket(bucketCluster).ForEach(func(key, data []byte) error {
		if err := m.load(key, data); err != nil {
			return fmt.Errorf("%w: record %q: %w", ErrDamaged, key, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	meta := tx.Bucket(bucketMeta)
	if name, node, _ := bytes.Cut(meta.Get(keyOrigin), []byte(" ")); len(name) > 0 && string(node) == f.writer.cfg.Node {
		m.origin = string(name)
		return nil
	}
	return meta.Put(keyOrigin, []byte(m.origin+" "+f.writer.cfg.Node)) // a new file, or a copy of another node's
}

// load takes in one record of all. mu is held.
func (m *Memory) load(key, data []byte) error {
	o := &m.others
	switch name := string(key[1:]); key[0] {
	case 'j':
		return json.Unmarshal(data, &m.watch.Jobs)
	case 'b':
		return json.Unmarshal(data, &m.watch.Backend)
	case 's':
		return json.Unmarshal(data, &m.sheets)
	case 'a':
		var a storedAlarm
		err := json.Unmarshal(data, &a)
		m.alarms[name] = &record[Alarm]{origin: a.Origin, number: a.Number, value: a.Alarm}
		return err
	case 'w':
		var owed Owed
		err := json.Unmarshal(data, &owed)
		m.owed[name] = owed
		return err
	case 'h':
		var k mark
		err := json.Unmarshal(data, &k)
		o.marks[name] = k
		return err
	case 'p':
		var p ClusterPause
		err := json.Unmarshal(data, &p)
		o.decide(p)
		return err
	}
	origin, number, err := sharedKeyOf(key)
	if err != nil {
		return err
	}
	if key[0] == 'm' {
		k := &record[Missed]{origin: origin, number: number}
		if err := json.Unmarshal(data, &k.value); err != nil {
			return err
		}
		o.missed.add(k.value.Job, k, m.forgetSharedMissed)
		return nil
	}
	k := &record[Run]{origin: origin, number: number}
	if err := json.Unmarshal(data, &k.value); err != nil {
		return err
	}
	if k.value.Outcome == "" {
		o.started.add(k)
	} else {
		o.runs.add(k.value.Job, k, m.forgetShared)
	}
	return nil
}

// sharedKey returns the key of a record of another node in the file.
func sharedKey(kind, origin string, number uint64) string {
	return kind + origin + string(binary.BigEndian.AppendUint64(nil, number))
}

// sharedKeyOf reads what sharedKey wrote.
func sharedKeyOf(key []byte) (origin string, number uint64, err error) {
	if len(key) < 9 {
		return "", 0, fmt.Errorf("%w: record %q", ErrDamaged, key)
	}
	cut := len(key) - 8
	return string(key[1:cut]), binary.BigEndian.Uint64(key[cut:]), nil
}
