package peer

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/api"
)

// RoundQuery selects a round of a chain.
type RoundQuery struct {
	Job      string      `json:"job"`                // Job names a job of the chain, or its DAG.
	At       time.Time   `json:"at,omitzero"`        // At is zero for the newest round.
	Archived bool        `json:"archived,omitempty"` // Archived makes the node read its archive too.
	Only     JobPatterns `json:"only,omitempty"`     // Only has the patterns of the token.
}

// Round returns a round as another node sees it. The round has no steps if that node does not have the chain.
func (c *Client) Round(ctx context.Context, node string, q RoundQuery) (api.Chain, error) {
	out, err := c.ask(ctx, node, request{Round: &q})
	if err != nil {
		return api.Chain{}, err
	}
	if out.Round == nil {
		return api.Chain{}, emptyReply(node)
	}
	return *out.Round, nil
}

func (s *Server) round(q RoundQuery) (reply, error) {
	ctx, cancel := context.WithTimeout(context.Background(), runTimeout)
	defer cancel()
	round, err := s.Round(ctx, q)
	return reply{Round: &round}, err
}
