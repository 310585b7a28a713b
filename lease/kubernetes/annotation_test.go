package kubernetes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/lease"
)

// plain returns a store that cannot be used to send anything.
func plain(identity string) *Store {
	return &Store{cfg: Config{Identity: lease.Identity{NodeName: "node", InstanceID: "self"}, HolderIdentity: identity,
		LeaseName: leaseName, LeaseNamespace: "jobs", Duration: 15 * time.Second, RenewDeadline: 10 * time.Second, WallClock: time.Now}, id: holderID(identity)}
}

func annotated(texts map[string]string) *coordination.Lease {
	l := new(coordination.Lease)
	for key, text := range texts {
		annotate(l, key, text)
	}
	return l
}

func TestFitDropsLeastImportantFirst(t *testing.T) {
	page := func(written int64) string {
		return string(lease.JSON(storedPage{Written: written, Data: make([]byte, 15<<10)}))
	}
	var ran lease.RanRecord
	for i := range 3 {
		ran = ran.Add(fmt.Sprint("v1:", i), "self", strings.Repeat("x", 30<<10))
	}
	l := annotated(map[string]string{
		statesKey: strings.Repeat("s", 100<<10), pageKey("old"): page(10), pageKey("new"): page(20), pageKey("odd"): "?",
	})
	setRan(l, ran)
	for _, c := range []struct {
		notes int // KiB
		want  string
	}{
		{20, "[yacron2/page.new yacron2/page.odd yacron2/page.old], 3 job sets"},
		{40, "[yacron2/page.new], 3 job sets"},
		{80, "[], 2 job sets"},
		{120, "[], 1 job sets"},
	} {
		annotate(l, "example.org/notes", strings.Repeat("n", c.notes<<10))
		if room := roomIn(l, ""); room < (224-c.notes)<<10 || room > (225-c.notes)<<10 {
			t.Errorf("beside %d KiB of notes, the states have %d bytes of room", c.notes, room)
		}
		assert.NoError(t, fit(l), "fitting beside %d KiB of notes", c.notes)
		ran, _ := ranOf(l)
		got := fmt.Sprintf("%v, %d job sets", keysOf(l, pageKeyPrefix), len(ran))
		assert.Equal(t, c.want, got, "what is kept beside %d KiB of notes", c.notes)
		assert.NotEmpty(t, ran.Jobs("v1:2"), "the newest job set beside %d KiB of notes", c.notes)
	}
	annotate(l, "example.org/notes", strings.Repeat("n", 130<<10))
	assert.ErrorContains(t, fit(l), "the limit is 262144", "fitting a Lease that has no room")
	if got, want := len(l.Annotations[statesKey]), 100<<10; got != want {
		t.Errorf("the states have %d bytes, want all %d", got, want)
	}
}

func TestPageKeysAreNames(t *testing.T) {
	seen := make(map[string]bool)
	for _, node := range []string{"yacron2-7d9f-0b6e", "a/b", "", "-", "é", strings.Repeat("x", 300), strings.Repeat("x", 301)} {
		key := pageKey(node)
		name := strings.TrimPrefix(key, "yacron2/")
		if len(name) > 63 || !annotationName().MatchString(strings.TrimPrefix(key, pageKeyPrefix)) {
			t.Errorf("%q is no name of an annotation", key)
		}
		if seen[key] {
			t.Errorf("%q has the key of another", node)
		}
		seen[key] = true
	}
}
