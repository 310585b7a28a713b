package history

import "slices"

// A node that has lost its data infers the records of its last runs from the states of the jobs. With a lease backend,
// the pages that contained the original records are gone by then, so only the nodes that read those pages have the
// originals.

// correct republishes the original of an inferred record, if this replica has received the original from another node.
// The original is sent as an ordinary change of this replica, and replaces the inferred record on each node; mu is
// held.
func (b *recordSet) correct(inferred *Run) {
	for _, k := range slices.Concat(b.others.runs.of(inferred.Job), b.others.runs.of(hostList(inferred.Job, inferred.Node))) {
		if !k.value.Inferred && k.value.replaces(inferred) {
			k.resent = b.nextNumber()
			b.publish(Entry{Number: k.resent, Run: &k.value})
		}
	}
}

// corrections returns the changes that correct has made since the DB was opened; mu is held.
func (b *recordSet) corrections() (entries []Entry) {
	for k := range b.others.runs.all {
		if k.resent != 0 {
			entries = append(entries, Entry{Number: k.resent, Run: &k.value})
		}
	}
	return entries
}
