package kubernetes

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/kubernetes/packed"
)

// The annotations that this package writes.
const (
	statesKey     = "yacron2/running.states"
	claimsKey     = "yacron2/claims"
	ranKey        = "yacron2/ran"
	pageKeyPrefix = "yacron2/page." // prefix, followed by the node name
)

// annotationName is what may follow the slash in the name of an annotation.
var annotationName = lazyregexp.New(`^[A-Za-z0-9]([-A-Za-z0-9_.]{0,50}[A-Za-z0-9])?$`)

// pageKey returns the name of the annotation that holds a node's page. If the node's name is not valid in an
// annotation name, its hash is used instead.
func pageKey(name string) string {
	if !annotationName().MatchString(name) {
		sum := sha256.Sum256([]byte(name))
		name = hex.EncodeToString(sum[:16])
	}
	return pageKeyPrefix + name
}

func annotate(l *coordination.Lease, key, text string) {
	meta.SetMetaDataAnnotation(&l.ObjectMeta, key, text)
}

func (s *Store) annotationError(key string, err error) error {
	return fmt.Errorf("the annotation %s of the Lease %s/%s: %w", key, s.cfg.LeaseNamespace, s.cfg.LeaseName, err)
}

func ranOf(l *coordination.Lease) (lease.RanRecord, error) {
	return lease.DecodeRan([]byte(l.Annotations[ranKey]))
}

func setRan(l *coordination.Lease, ran lease.RanRecord) { annotate(l, ranKey, string(ran.Encode())) }

// errNoRoom means that the Lease is too large and nothing more can be dropped.
var errNoRoom = errors.New("it is full")

// fit drops data until the Lease is within the size limit. It first drops pages, and then the @reboot records of all
// job sets except the newest. In both cases, the oldest data is dropped first.
func fit(l *coordination.Lease) error {
	for size := annotationSize(l, ""); size > packed.Limit; size = annotationSize(l, "") {
		if pages := keysOf(l, pageKeyPrefix); len(pages) > 0 {
			delete(l.Annotations, slices.MinFunc(pages, func(a, b string) int {
				return cmp.Compare(writtenAt(l.Annotations[a]), writtenAt(l.Annotations[b]))
			}))
		} else if ran, err := ranOf(l); err == nil && len(ran) > 1 {
			setRan(l, ran[1:])
		} else {
			return fmt.Errorf("%w: its annotations need %d bytes, the limit is %d (states %d, @reboot jobs %d, other annotations %d)",
				errNoRoom, size, packed.Limit, len(l.Annotations[statesKey]), len(l.Annotations[ranKey]), size-annotationSize(l, "yacron2/"))
		}
	}
	return nil
}

// roomIn returns how large the states may be in a Lease with the given claims. Data that fit can drop counts as free
// space.
func roomIn(l *coordination.Lease, claims string) int {
	others := annotationSize(l, "") - annotationSize(l, pageKeyPrefix) - len(l.Annotations[statesKey]) - len(l.Annotations[claimsKey])
	if ran, err := ranOf(l); err == nil && len(ran) > 1 {
		others -= len(l.Annotations[ranKey]) - len(ran[len(ran)-1:].Encode())
	}
	const slack = 1 << 10 // for the names of new annotations, and for what a new holder adds
	return packed.Limit - others - len(claims) - slack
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

// writtenAt returns when an annotation such as a page was written, in seconds since 1970; 0 if
// it cannot be decoded.
func writtenAt(text string) int64 {
	var a struct {
		Written int64 `json:"written"`
	}
	_ = json.Unmarshal([]byte(text), &a) // An invalid annotation counts as the oldest.
	return a.Written
}
