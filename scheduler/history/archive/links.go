package archive

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// linksOf returns the keys of a record in bucketLinks, without the record number that ends each key. If the record has
// an ID, the link for the ID comes first.
func linksOf(r history.Record) [][]byte {
	switch {
	case r.Annotation != nil:
		return [][]byte{idLink(r.Job(), r.Annotation.ID)}
	case r.Missed != nil:
		return [][]byte{missedLink(r.Job(), r.Missed.Firing)}
	case r.Run.Firing.IsZero():
		return [][]byte{idLink(r.Job(), r.Run.ID)}
	}
	return [][]byte{idLink(r.Job(), r.Run.ID), firingLink(r.Job(), r.Run.Firing)}
}

// linkSize is the usual length of a key in bucketLinks.
const linkSize = 24

// idLink returns the link for an ID. The link starts with the timestamp in the ID, so that new links share pages.
func idLink(job, id string) []byte {
	return appendHash(fmt.Appendf(make([]byte, 0, linkSize), "i%-9.9s", id), job+id)
}

func firingLink(job string, firing time.Time) []byte {
	key := append(make([]byte, 0, linkSize), 'f')
	key = binary.BigEndian.AppendUint64(key, nanos(firing))
	return appendHash(key, job)
}

func missedLink(job string, firing time.Time) []byte {
	key := appendHash(append(make([]byte, 0, linkSize), 'm'), job)
	return binary.BigEndian.AppendUint64(key, nanos(firing))
}

func appendHash(key []byte, text string) []byte {
	sum := sha256.Sum256([]byte(text))
	return append(key, sum[:6]...)
}

// linkHint is a value in bucketLinks. It tells enough about a record that most records of a firing need not be decoded, which
// matters if a thousand hosts have that firing. The first byte says whether the record is an inferred run. If the record
// concerns only one node, two bytes of a hash of its name may follow, which earlier versions ignore.
type linkHint []byte

const linkPlain, linkInferred = 0, 1

func hintOf(r history.Record) linkHint {
	hint := linkHint{linkPlain}
	if r.Run != nil && r.Run.Inferred {
		hint[0] = linkInferred
	}
	concernsAnyNode := r.Node() == "" || r.Missed != nil && r.Missed.Once
	if concernsAnyNode {
		return hint
	}
	return appendHash(hint, r.Node())[:3]
}

func (h linkHint) isInferred() bool { return h[0] == linkInferred }

// mayShareNode returns false if two records are known to concern different nodes.
func (h linkHint) mayShareNode(other linkHint) bool {
	return len(h) == 1 || len(other) == 1 || bytes.Equal(h[1:], other[1:])
}
