package agent

import (
	"context"

	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/roster"
)

// newWebServer returns the server of the HTTP API, which is not listening yet.
func newWebServer(opts Options, c httpapi.Config) *httpapi.Server {
	handler := httpapi.NewHandler(c)
	if opts.wrapAPI != nil {
		handler = opts.wrapAPI(handler)
	}
	server := httpapi.NewServer(c.Logger, handler)
	if opts.Machine != nil {
		opts.Machine.Serve(server)
	}
	return server
}

// clusterState implements inspect.Cluster.
type clusterState struct {
	*coordination
	*diagnosis
	members *roster.Node
}

// Remove takes a node out of the cluster. The roster can be asked even if no backend runs.
func (c clusterState) Remove(ctx context.Context, node string, force bool) (behind []string, err error) {
	if b := c.running(); b != nil {
		return b.RemoveNode(ctx, node, force)
	}
	return c.members.Remove(ctx, node, force)
}
