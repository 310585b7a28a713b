package kubernetes

import (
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
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/yacron2/yacron2/lease"
)

// The annotations that this package writes.
const (
	// statesKey looks like a running mark to versions before 0.3. They skip it, and after a rollback they drop it
	// if their claims need the room.
	statesKey   = runningKeys + "states"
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

func annotate(l *coordination.Lease, key, text string) {
	meta.SetMetaDataAnnotation(&l.ObjectMeta, key, text)
}

func (s *Store) annotationError(key string, err error) error {
	return fmt.Errorf("the annotation %s of the Lease %s/%s: %w", key, s.cfg.LeaseNamespace, s.cfg.LeaseName, err)
}

func claimsOf(l *coordination.Lease) (*claims, error) { return decodeClaims(l.Annotations[claimsKey]) }

func ranOf(l *coordination.Lease) (lease.RanRecord, error) {
	return lease.DecodeRan([]byte(l.Annotations[ranKey]))
}

func setRan(l *coordination.Lease, ran lease.RanRecord) { annotate(l, ranKey, string(ran.Encode())) }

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
func addHolder(l *coordination.Lease) {
	number := ownerOf(l)
	holders := slices.DeleteFunc(holdersOf(l), func(h pastHolder) bool { return h.Number == number })
	holders = append(holders, pastHolder{Number: number, Name: nameOf(holderOf(l))})
	annotate(l, holdersKey, string(lease.JSON(holders[max(0, len(holders)-maxHolders):])))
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
	for size := annotationSize(l, ""); size > maxAnnotations; size = annotationSize(l, "") {
		if key := oldest(l, pageKeys, ""); key != "" {
			delete(l.Annotations, key)
		} else if ran, err := ranOf(l); err == nil && len(ran) > 1 {
			setRan(l, ran[1:])
		} else if key := oldest(l, runningKeys, runningKey(self)); key != "" {
			delete(l.Annotations, key)
		} else {
			return fmt.Errorf("%w: its annotations need %d bytes, the limit is %d (claims %d, @reboot jobs %d, running jobs %d, other annotations %d)",
				errNoRoom, size, maxAnnotations, len(l.Annotations[claimsKey]), len(l.Annotations[ranKey]), len(l.Annotations[runningKey(self)]), size-annotationSize(l, "yacron2/"))
		}
	}
	return nil
}

// roomIn returns how large the states may be in a Lease with the given claims. Pages give way to them.
func roomIn(l *coordination.Lease, claims string) int {
	const slack = 1 << 10 // for the names of both annotations, and for what a new holder adds
	others := annotationSize(l, "") - annotationSize(l, pageKeys) - len(l.Annotations[statesKey]) - len(l.Annotations[claimsKey])
	return maxAnnotations - others - len(claims) - slack
}

// keysOf returns the names of the annotations with the prefix, in order.
func keysOf(l *coordination.Lease, prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.Annotations)), func(key string) bool { return !strings.HasPrefix(key, prefix) })
}

// annotationSize returns the size of the annotations whose names have the prefix.
func annotationSize(l *coordination.Lease, prefix string) (size int) {
	for _, key := range keysOf(l, prefix) {
		size += len(key) + len(l.Annotations[key])
	}
	return size
}

// oldest returns the annotation with the prefix that was written first, except one; "" if
// there is none.
func oldest(l *coordination.Lease, prefix, except string) string {
	first, written := "", int64(0)
	for _, key := range keysOf(l, prefix) {
		if at := writtenAt(l.Annotations[key]); key != except && key != statesKey && (first == "" || at < written) {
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
	_ = json.Unmarshal([]byte(text), &a) // invalid ones are dropped first
	return a.Written
}
