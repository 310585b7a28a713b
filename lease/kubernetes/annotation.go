package kubernetes

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
)

// The annotations that this package writes.
const (
	claimsKey   = "yacron2/claims"
	holdersKey  = "yacron2/holders"
	ranKey      = "yacron2/ran"
	runningKeys = "yacron2/running." // prefix, followed by the instance ID
	pageKeys    = "yacron2/page."    // prefix, followed by the node name
)

const (
	// maxAnnotations is how many bytes the names and values of all annotations of an
	// object may have together.
	maxAnnotations = 256 << 10
	// maxHolders is how many holders are remembered by name.
	maxHolders = 16
)

// annotationName is what may follow the slash in the name of an annotation.
var annotationName = regexp.MustCompile(`^[A-Za-z0-9]([-A-Za-z0-9_.]{0,50}[A-Za-z0-9])?$`)

// keyFor returns an annotation's name with the prefix; a name that Kubernetes does not allow
// there is replaced by its hash.
func keyFor(prefix, name string) string {
	if !annotationName.MatchString(name) {
		sum := sha256.Sum256([]byte(name))
		name = hex.EncodeToString(sum[:16])
	}
	return prefix + name
}

// runningKey names the annotation of a process's running mark.
func runningKey(instance string) string { return keyFor(runningKeys, instance) }

type storedMark struct {
	lease.Mark
	// Written is in Unix seconds. The oldest marks are dropped first when the Lease is full.
	Written int64 `json:"written"`
}

// marksOf returns the running marks of all processes, by instance.
func marksOf(l *coordination.Lease) []lease.Mark {
	marks := []lease.Mark{}
	if l == nil {
		return marks
	}
	for key, text := range l.Annotations {
		var m storedMark
		if strings.HasPrefix(key, runningKeys) && json.Unmarshal([]byte(text), &m) == nil && m.InstanceID != "" {
			marks = append(marks, m.Mark)
		}
	}
	slices.SortFunc(marks, func(a, b lease.Mark) int { return cmp.Compare(a.InstanceID, b.InstanceID) })
	return marks
}

// setMark writes a running mark, or removes one without jobs, and reports whether that
// changes anything.
func (s *Store) setMark(l *coordination.Lease, mark lease.Mark) (changed bool, err error) {
	key := runningKey(mark.InstanceID)
	if len(mark.Jobs) == 0 {
		_, there := l.Annotations[key]
		delete(l.Annotations, key)
		return there, nil
	}
	text, err := json.Marshal(storedMark{Mark: mark, Written: s.cfg.WallClock().Unix()})
	if err != nil {
		return false, err
	}
	annotate(l, key, string(text))
	return true, nil
}

func annotate(l *coordination.Lease, key, text string) {
	if l.Annotations == nil {
		l.Annotations = make(map[string]string)
	}
	l.Annotations[key] = text
}

func (s *Store) annotationError(key string, err error) error {
	return fmt.Errorf("the annotation %s of the Lease %s/%s: %w", key, s.cfg.LeaseNamespace, s.cfg.LeaseName, err)
}

func claimsOf(l *coordination.Lease) (*claims, error) { return decodeClaims(l.Annotations[claimsKey]) }

func ranOf(l *coordination.Lease) (lease.RanRecord, error) {
	if l == nil {
		return lease.RanRecord{}, nil
	}
	return lease.DecodeRan([]byte(l.Annotations[ranKey]))
}

func setRan(l *coordination.Lease, ran lease.RanRecord) error {
	text, err := ran.Encode()
	if err == nil {
		annotate(l, ranKey, string(text))
	}
	return err
}

// pastHolder maps an owner number to a node name.
type pastHolder struct {
	Number owner  `json:"number"`
	Name   string `json:"name"`
}

// holdersOf returns the recent holders, oldest first, or nil if they cannot be decoded.
func holdersOf(l *coordination.Lease) []pastHolder {
	var holders []pastHolder
	if json.Unmarshal([]byte(l.Annotations[holdersKey]), &holders) != nil {
		return nil
	}
	return holders
}

// addHolder notes the holder of the Lease by name.
func addHolder(l *coordination.Lease) error {
	number := ownerOf(l)
	holders := slices.DeleteFunc(holdersOf(l), func(h pastHolder) bool { return h.Number == number })
	holders = append(holders, pastHolder{Number: number, Name: nameOf(holderOf(l))})
	if n := len(holders) - maxHolders; n > 0 {
		holders = holders[n:]
	}
	text, err := json.Marshal(holders)
	if err == nil {
		annotate(l, holdersKey, string(text))
	}
	return err
}

// claimant returns the name of the holder that claimed under the number, "" if it is not
// known any more.
func claimant(l *coordination.Lease, number owner) string {
	for _, h := range slices.Backward(holdersOf(l)) {
		if h.Number == number {
			return h.Name
		}
	}
	return ""
}

// errNoRoom means that the Lease is too large and nothing more can be dropped.
var errNoRoom = errors.New("it is full")

// fit drops annotations, least important first, until the Lease is below the size limit:
// pages, then job sets of one-shots but the newest, then running marks except that of the
// process itself. The oldest go first. Watermarks always have room.
func fit(l *coordination.Lease, self string) error {
	size := annotationSize(l)
	for size > maxAnnotations {
		if key := oldest(l, pageKeys, ""); key != "" {
			delete(l.Annotations, key)
		} else if ran, err := ranOf(l); err == nil && ran.Sets() > 1 {
			if err := setRan(l, ran.DropOldest()); err != nil {
				return err
			}
		} else if key := oldest(l, runningKeys, runningKey(self)); key != "" {
			delete(l.Annotations, key)
		} else {
			return fmt.Errorf("%w: its annotations need %d bytes, the limit is %d (claims %d, @reboot jobs %d, running jobs %d, other annotations %d)",
				errNoRoom, size, maxAnnotations, len(l.Annotations[claimsKey]), len(l.Annotations[ranKey]), len(l.Annotations[runningKey(self)]), foreignSize(l))
		}
		size = annotationSize(l)
	}
	return nil
}

func annotationSize(l *coordination.Lease) int {
	size := 0
	for key, text := range l.Annotations {
		size += len(key) + len(text)
	}
	return size
}

// foreignSize returns the size of other programs' annotations.
func foreignSize(l *coordination.Lease) int {
	size := 0
	for key, text := range l.Annotations {
		if key != claimsKey && key != holdersKey && key != ranKey && !strings.HasPrefix(key, runningKeys) && !strings.HasPrefix(key, pageKeys) {
			size += len(key) + len(text)
		}
	}
	return size
}

// oldest returns the annotation with the prefix that was written first, except one; "" if
// there is none.
func oldest(l *coordination.Lease, prefix, except string) string {
	first, written := "", int64(0)
	for _, key := range slices.Sorted(maps.Keys(l.Annotations)) {
		if key == except || !strings.HasPrefix(key, prefix) {
			continue
		}
		if at := writtenAt(l.Annotations[key]); first == "" || at < written {
			first, written = key, at
		}
	}
	return first
}

// writtenAt returns when a running mark or a page was written, in seconds since 1970; 0 if
// it cannot be decoded.
func writtenAt(text string) int64 {
	var a struct {
		Written int64 `json:"written"`
	}
	if json.Unmarshal([]byte(text), &a) != nil {
		return 0
	}
	return a.Written
}
