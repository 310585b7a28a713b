package command

import (
	"errors"
	"flag"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// clusterFlag adds the option to cover all nodes. Without it, tables do and JSON does not.
func (m *Meta) clusterFlag(fs *flag.FlagSet) {
	fs.BoolFunc("cluster", "Cover all nodes of the cluster. This is the default except for JSON; -cluster=false covers only the connected node.", m.setCluster)
}

// everywhereFlag adds the option to do something on all nodes.
func (m *Meta) everywhereFlag(fs *flag.FlagSet) {
	fs.BoolFunc("cluster", "Apply to all nodes, including those that are down and return later.", m.setCluster)
}

func (m *Meta) setCluster(value string) error {
	cluster, err := strconv.ParseBool(value)
	if err != nil {
		return errors.New("must be true or false")
	}
	m.cluster = &cluster
	return nil
}

// queryScoped queries jobs, with cluster scope if the options request it or the output is a table. An agent that
// lacks cluster scope answers for its own node, unless -cluster is given.
func queryScoped[T any](m *Meta, query func(*api.Client) (T, error)) (T, error) {
	if m.cluster != nil && !*m.cluster || m.cluster == nil && m.format == formatJSON {
		return query(m.client)
	}
	answer, err := query(m.client.AllNodes())
	if m.cluster == nil && errors.Is(err, api.ErrNodeOnly) {
		m.hintf("%s: showing only its own node", api.ErrNodeOnly)
		return query(m.client)
	}
	return answer, err
}

// everywhere reports whether -cluster is given.
func (m *Meta) everywhere() bool { return m.cluster != nil && *m.cluster }

// unreached says which nodes do not know yet that a job was paused or resumed.
func (m *Meta) unreached(nodes []string) {
	if len(nodes) > 0 {
		m.warnf("not in effect yet on %s: nodes apply the change when they reconnect, if their version supports it", strings.Join(nodes, ", "))
	}
}
