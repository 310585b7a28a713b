package peer

import (
	"context"
	"encoding/json"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Server answers the requests of other nodes.
type Server struct {
	Node
	Logger       hclog.Logger
	Apply        *apply.Node
	IsWorker     func(node string) bool
	ReloadFailed func() bool                      // reports whether the last reload has failed
	PauseChanged func(p history.Pause, over bool) // is called after a request of another node
	// Drained is drain.List.Confirm.
	Drained func(ctx context.Context, node string, since time.Time) error
	// Round is inspect.Inspector.Round.
	Round func(context.Context, RoundQuery) (api.Chain, error)
	// Orders is order.Book.Answer.
	Orders func(context.Context, OrderQuery) []api.Order
	// Sample is notifier.Sender.Sample.
	Sample func(context.Context, *jobspec.Job, report.Hook) []api.ReportAnswer

	samples runningSamples
}

// Answer decodes a request, carries it out and encodes the reply. from is the node that has sent it, or "" if that is
// not known.
func (s *Server) Answer(from string, body json.RawMessage) (json.RawMessage, error) {
	var q request
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, err
	}
	commits := q.Apply != nil && q.Apply.Commit != ""
	if commits && (from == "" || s.IsWorker(from)) {
		return nil, apply.ErrWorker
	}
	out, err := s.dispatch(from, q)
	if err != nil {
		return nil, err
	}
	return json.Marshal(out)
}

// dispatch carries out a request. The reply to an unknown one is empty.
func (s *Server) dispatch(from string, q request) (reply, error) {
	switch {
	case q.Jobs != nil:
		return reply{Differences: new(config.Differ(s.Config().Jobs, q.Jobs))}, nil
	case q.Search != "":
		return s.search(q.Search, q.Among, time.Now().Add(searchTime)), nil
	case q.Lines != nil:
		return s.searchLines(context.Background(), *q.Lines)
	case q.Tail != nil:
		return reply{Tail: s.tail(*q.Tail)}, nil
	case q.Output != nil:
		page, err := s.outputPage(*q.Output)
		return reply{Output: &page}, err
	case q.Run != nil:
		return reply{Start: new(s.run(*q.Run))}, nil
	case q.Starts:
		return reply{NoStarts: s.refusesStarts()}, nil
	case q.Pause != nil:
		return reply{Pause: s.pause(*q.Pause)}, nil
	case q.Activity != nil:
		return reply{Activity: s.activity(*q.Activity)}, nil
	case q.Round != nil:
		return s.round(*q.Round)
	case q.Orders != nil:
		return s.orders(*q.Orders)
	case q.Sample != nil:
		return reply{Sample: s.sample(*q.Sample)}, nil
	case !q.Drained.IsZero():
		return reply{}, s.confirmDrain(from, q.Drained)
	case q.Loaded:
		return reply{LoadFailed: s.ReloadFailed()}, nil
	case q.Apply != nil:
		applied, err := s.Apply.Answer(*q.Apply)
		return reply{Apply: &applied}, err
	case q.Archive != nil:
		records, err := s.Archive.Answer(*q.Archive)
		return reply{Archive: records}, err
	}
	return reply{}, nil
}
