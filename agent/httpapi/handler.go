package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/logging"
	"github.com/yacron2/yacron2/agent/order"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/exposition"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Config holds the dependencies of the handler.
type Config struct {
	inspect.Config
	Inspector   *inspect.Inspector
	Logger      hclog.Logger
	Reload      func(context.Context) error
	Ready       func() error // why the agent does not work; nil if it does
	Contact     func() error // fails until the agent has reached its lease store once
	Apply       *apply.Node
	Orders      *order.Book
	Drains      *drain.List
	Leave       func(context.Context) (api.Departure, error) // see api.Client.Leave
	Events      *Events
	Log         *logging.Log
	Metrics     func(exposition.Format) ([]byte, error)
	TestReports func(ctx context.Context, job *jobspec.Job, node string, withRoute bool) ([]api.ReportAnswer, error)
	MaxStreams  int // how many event streams may be open; 0 is half of the connections
}

// NewHandler returns a handler of all routes. It does not check tokens; Server does.
func NewHandler(c Config) http.Handler {
	all := routes(c)
	return http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		w := response{to, webOf(c.Current()).Headers}
		if err := all.serve(w, r); err != nil {
			if !errors.As(err, new(*statusError)) {
				c.Logger.Error("request failed", "path", r.URL.Path, "job", jobName(r), "error", err)
			}
			w.fail(r, err)
		}
	})
}

// webOf returns the web section of a configuration. Requests can outlive it.
func webOf(cfg *config.Config) *config.Web { return cmp.Or(cfg.Web, &config.Web{}) }

// localNode adds the methods that read a request to inspect.Local.
type localNode struct{ inspect.Local }

// visibleJobs returns the configured jobs that the token of a request may see.
func (n localNode) visibleJobs(r *http.Request) []*jobspec.Job {
	return visible(r, n.Config().Jobs, func(j *jobspec.Job) string { return j.Name })
}
