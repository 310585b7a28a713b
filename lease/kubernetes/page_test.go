package kubernetes

import (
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
