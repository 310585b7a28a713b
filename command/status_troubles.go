package command

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/pki"
)

// addTroubles asks for what is wrong with the cluster, the connected agent and the other nodes.
func (s *overall) addTroubles(ctx context.Context, client *api.Client, now time.Time) error {
	node, nodeErr := client.Node(ctx)
	problems, problemsErr := client.Problems(ctx, api.KindTrouble)
	ready, readyErr := client.Ready(ctx)
	loaded, loadedErr := client.AllNodes().ConfigStatus(ctx)
	if err := cmp.Or(unlessTooOld(nodeErr), unlessTooOld(problemsErr), readyErr, loadedErr); err != nil {
		return err
	}
	if nodeErr == nil {
		s.Node = &node
	}

	s.Troubles = clusterTroubles(s.Cluster, stuckNodes(problems))
	if len(s.Troubles) > 0 {
		differences, _ := client.Differences(ctx) // the other advice is of use without it
		s.trouble(lackedJobsAdvice(differences))
	}
	if !ready.OK {
		s.trouble("The agent is not ready: " + ready.Reason + ".")
	}
	if loaded.State == api.ConfigFailed && !s.Cluster.Enabled { // a cluster has it among its troubles
		s.trouble("The last reload failed, and " + health.AfterFailedReload(loaded.SettingsLoaded) + ". Run `yacron2 reload` to see the errors.")
	}
	if len(loaded.FailedOn) > 0 {
		s.trouble("The last reload failed on " + strings.Join(loaded.FailedOn, ", ") + ". Run `yacron2 reload` there to see the errors.")
	}
	s.addExpiries(now)
	for _, p := range health.NodeTroubles(&node, loaded.Warnings) {
		s.trouble(p.Cause)
	}
	for _, p := range problems {
		s.trouble(hostTroubleText(p, node.Name))
	}
	return nil
}

// unlessTooOld ignores the error with which an older agent answers an unknown route.
func unlessTooOld(err error) error {
	if api.StatusOf(err) == http.StatusNotFound {
		return nil
	}
	return err
}

// trouble adds a text, unless it is "" or a repetition.
func (s *overall) trouble(text string) {
	if text != "" && !slices.Contains(s.Troubles, text) {
		s.Troubles = append(s.Troubles, text)
	}
}

func (s *overall) addExpiries(now time.Time) {
	for _, cert := range s.certificates() {
		renewAt := cmp.Or(cert.RenewAt.Time, cert.Expires.Add(-pki.RenewBefore))
		amongClusterTroubles := cert.Use == "cluster" && len(s.Cluster.Troubles) > 0
		if now.After(renewAt) && !amongClusterTroubles {
			s.trouble("A certificate needs to be renewed: " + expiryText(cert, now) + ".")
		}
	}
}

// stuckNodes returns the nodes that say that they cannot load their new jobs.
func stuckNodes(problems []api.OpenProblem) (nodes []string) {
	for _, p := range problems {
		if p.Code == health.CodeApply || p.Code == health.CodeReload {
			nodes = append(nodes, p.Node)
		}
	}
	return nodes
}

// hostTroubleText describes a problem. It returns "" for problems that status derives from the connected node's other
// responses, which older agents also provide.
func hostTroubleText(p api.OpenProblem, connected string) string {
	switch {
	case p.Code == api.CodeMemberMissing && len(p.Jobs) > 0:
		return "While " + p.Node + " does not answer, no other node takes over: " + namesText(p.Jobs, listedHosts) + ". " + p.Repair
	case p.Code == health.CodeNoQuorum && len(p.Jobs) > 0:
		return "Stopped without a majority: " + namesText(p.Jobs, listedHosts) + ". " + p.Repair
	case p.SelfReported && (p.Node != connected || p.Code == health.CodeSignal):
		return join(" ", "On "+p.Node+":", strings.TrimSuffix(p.Cause, ".")+".", p.Repair)
	}
	return ""
}

// clusterTroubles returns the result of advice, or a general description for problems that advice does not cover.
func clusterTroubles(c *api.Cluster, stuck []string) []string {
	switch list := advice(c, stuck...); {
	case c.Error != "":
		return []string{"This agent's cluster is not running: " + c.Error + "."}
	case len(list) > 0 || !c.Enabled:
		return list
	case c.Conflict:
		return []string{"Leader jobs do not run: " + strings.Join(conflicts(c), "; ") + "."}
	case c.ElectLeader && c.Distribution != api.Spread && c.Leader == "":
		return []string{"There is no leader, so Leader jobs do not run. An election takes some seconds."}
	case slices.ContainsFunc(health.JudgedPeers(c), func(p api.Peer) bool { return p.Status != api.PeerAgreed && p.Status != api.PeerSelf }):
		return []string{"This node does not agree with all other nodes. Run `yacron2 members` for details."}
	}
	return nil
}
