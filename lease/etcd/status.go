package etcd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/yacron2/yacron2/lease"
)

// checkSpace is how often etcd is asked for its alarms while it is not known to be full.
const checkSpace = time.Minute

var errFull = fmt.Errorf("%w: etcd has reached its quota. Compact and defragment it, or raise --quota-backend-bytes; then run: etcdctl alarm disarm", lease.ErrFull)

// outOfSpace returns errFull while etcd rejects writes for lack of space. If the status request
// fails, the previous result applies.
func (s *Store) outOfSpace(ctx context.Context, c *client) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.full || time.Since(s.checked) >= checkSpace {
		s.mu.Unlock()
		r, err := etcdserverpb.NewMaintenanceClient(c.ActiveConnection()).Status(ctx, &etcdserverpb.StatusRequest{})
		s.mu.Lock()
		s.checked = time.Now()
		if err == nil {
			s.full = slices.ContainsFunc(r.Errors, func(alarm string) bool {
				return strings.Contains(alarm, etcdserverpb.AlarmType_NOSPACE.String())
			})
		}
	}
	if s.full {
		return errFull
	}
	return nil
}
