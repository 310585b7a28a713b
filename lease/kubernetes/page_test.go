package kubernetes

import (
	"maps"
	"strings"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
)

func TestWritersShareThePageRate(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	s := &Store{cfg: Config{WallClock: func() time.Time { return now }}, latest: new(coordination.Lease)}
	annotate(s.latest, statesKey, strings.Repeat("x", pageRate))
	for node, age := range map[string]time.Duration{"a": 0, "b": time.Second, "c": writerAge, "gone": time.Hour} {
		annotate(s.latest, pageKey(node), string(lease.JSON(storedPage{Written: now.Add(-age).Unix()})))
	}
	if got := s.PagePause(); got.Truncate(time.Second) != 3*time.Second {
		t.Errorf("each of three writers waits for %v", got)
	}
}

func TestOnlyOldLastPagesThatWerePassedOnAreDropped(t *testing.T) {
	l := new(coordination.Lease)
	put := func(node string, written int64, last bool) {
		annotate(l, pageKey(node), string(lease.JSON(storedPage{Written: written, Last: last})))
	}
	put("killed", 1, false)
	put("old", 2, true)
	put("exited-later", 3, false)
	for _, node := range []string{"new-a", "new-b", "new-c"} {
		put(node, 5, true)
	}
	passedOn := maps.Clone(l.Annotations)
	put("exited-later", 4, true)

	want := maps.Clone(l.Annotations)
	delete(want, pageKey("old"))
	dropLastPages(l, passedOn)
	if !maps.Equal(l.Annotations, want) {
		t.Errorf("the Lease keeps %q", keysOf(l, pageKeyPrefix))
	}
}
