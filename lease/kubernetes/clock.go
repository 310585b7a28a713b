package kubernetes

import (
	"fmt"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/election"
)

// maxAhead is how far after the API server's time firings may be decided. Without a limit, a node
// whose clock is hours ahead would decide hours of future firings. The limit is generous because a
// small skew only makes that node's jobs start early.
const maxAhead = time.Minute

// serverClock estimates the API server's time from Date headers.
type serverClock struct {
	date time.Time // the Date of the newest response, in whole seconds; zero before the first response
	sent time.Time // when its request was sent
}

func (c *serverClock) learn(a response) {
	if date, err := http.ParseTime(a.header.Get("Date")); err == nil && a.sent.After(c.sent) {
		c.date, c.sent = date, a.sent
	}
}

// latest returns an upper bound of the server's current time.
func (c *serverClock) latest() (t time.Time, known bool) {
	return c.date.Add(time.Second + time.Since(c.sent)), !c.date.IsZero()
}

// floor returns the floor of a new Lease in Unix seconds, which must cover every grant in a deleted predecessor.
// It is the later of the local and the server's time plus the allowed skew, but at most maxAhead after
// the server's time, because nothing later can have been granted.
func (c *serverClock) floor(wall time.Time) int64 {
	now, most := wall, wall.Add(maxAhead)
	if latest, known := c.latest(); known {
		most = latest.Add(maxAhead)
		if earliest := latest.Add(-time.Second); wall.Before(earliest) {
			now = latest
		}
	}
	at := now.Add(election.ClockSkew)
	if at.After(most) {
		at = most
	}
	return at.Add(time.Second - 1).Unix()
}

// planningTime returns this node's time in Unix seconds, limited to maxAhead after the API server's time. If the
// limit applies, ahead is the error to return for each state that decides firings after now.
func (s *Store) planningTime() (now int64, ahead error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	wall := s.cfg.WallClock()
	if server, known := s.server.latest(); known && wall.Sub(server) > maxAhead {
		return server.Add(maxAhead).Unix(), fmt.Errorf("this node's clock is %s ahead of the API server's: check the clocks of both", wall.Sub(server).Round(time.Second))
	}
	return wall.Unix(), nil
}
