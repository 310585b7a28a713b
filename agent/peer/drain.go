package peer

import (
	"context"
	"errors"
	"time"
)

// ConfirmDrain tells a voter that this confined worker has completed the drain that began at since.
func (c *Client) ConfirmDrain(ctx context.Context, since time.Time) error {
	err := errors.New("no voter answers")
	view := c.Cluster.View()
	if view == nil {
		return err
	}
	for _, voter := range view.Voters() {
		_, err = c.ask(ctx, voter.NodeName, request{Drained: since})
		if err == nil {
			break
		}
	}
	return err
}

func (s *Server) confirmDrain(from string, since time.Time) error {
	if from == "" {
		return errors.New("the sender is not known yet")
	}
	ctx, cancel := context.WithTimeout(context.Background(), runTimeout)
	defer cancel()
	return s.Drained(ctx, from, since)
}
