package status

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
)

// addTroubles asks for what is wrong with the cluster, the connected agent and the other nodes.
func (s *Overall) addTroubles(ctx context.Context, client *api.Client, now time.Time) error {
	node, nodeErr := client.Node(ctx)
	problems, problemsErr := client.Problems(ctx, api.KindTrouble)
	ready, readyErr := client.Ready(ctx)
	loaded, loadedErr := client.AllNodes().ConfigStatus(ctx)
	if err := cmp.Or(nodeErr, problemsErr, readyErr, loadedErr); err != nil {
		return err
	}
	s.Node = &node

	problems = s.noteWarnings(s.noteTokens(ctx, client, problems, now))
	s.addClusterTroubles(stuckNodes(problems))
	if len(s.Troubles) > 0 {
		differences, _ := client.Differences(ctx) // the other advice is of use without it
		s.trouble("", lackedJobsAdvice(differences))
		s.trouble("", envFileAdvice(differences))
	}
	if !ready.OK {
		s.trouble(node.Name, "The agent is not ready: "+ready.Reason+".")
	}
	if loaded.State == api.ConfigFailed && !s.Cluster.Enabled { // a cluster has it among its troubles
		s.trouble(node.Name, "The last reload failed, and "+health.AfterFailedReload(loaded.SettingsLoaded)+". Run `yacron2 reload` to see the errors.")
	}
	s.addFailedReloads(loaded.FailedOn)
	s.addExpiries(node.Name, now)
	for _, p := range health.NodeTroubles(&node, loaded.Warnings) {
		s.trouble(p.Node, p.Cause)
	}
	for _, p := range problems {
		about := subject{host: p.Node, group: p.Group, absent: p.Code == api.CodeMemberMissing, jobs: p.Jobs}
		if about.absent {
			s.absenceGroups[p.Node] = p.Group
		}
		s.troubleOf(about, hostTroubleText(p, node.Name))
	}
	s.addMaskedTroubles(problems)
	return nil
}

// noteWarnings shows the problems that stop no job as notes, which do not affect the exit code. It returns the other
// problems.
func (s *Overall) noteWarnings(problems []api.OpenProblem) (others []api.OpenProblem) {
	for _, p := range problems {
		if health.IsWarning(p.Code) {
			note := render.Join(" ", p.Cause, p.Repair) + render.If(p.Silenced, view.SilencedMark)
			s.Notes = append(s.Notes, note)
			s.subjects[note] = subject{host: p.Node, group: p.Group}
		} else {
			others = append(others, p)
		}
	}
	return others
}

func (s *Overall) isSilenced(host string) bool {
	return health.Silences{Active: s.Silences}.CoverHost(host)
}

// trouble adds a problem of a host, or with "" of the cluster. It ignores an empty or repeated text.
func (s *Overall) trouble(host, text string) { s.troubleOf(subject{host: host}, text) }

func (s *Overall) troubleOf(about subject, text string) {
	list := &s.Troubles
	if s.isSilenced(about.host) {
		list = &s.SilencedTroubles
	}
	if text != "" && !slices.Contains(*list, text) {
		*list = append(*list, text)
		s.subjects[text] = about
	}
}

// addMaskedTroubles keeps the silence of a host from hiding a problem of the whole cluster, which the host may have
// listed among its own.
func (s *Overall) addMaskedTroubles(problems []api.OpenProblem) {
	if len(s.Troubles) > 0 || len(s.SilencedTroubles) == 0 {
		return
	}
	for _, p := range problems {
		if !p.Silenced {
			s.trouble("", p.Cause)
		}
	}
}

// addFailedReloads omits silenced nodes, because their own reports describe the failure too.
func (s *Overall) addFailedReloads(nodes []string) {
	nodes = slices.DeleteFunc(nodes, s.isSilenced)
	if len(nodes) > 0 {
		s.trouble("", "The last reload failed on "+render.Names(nodes, render.ManyMembers)+". Run `yacron2 reload` there to see the errors.")
	}
}

// certificateHost returns the host to which a certificate belongs, or "" for the CA.
func certificateHost(cert api.Certificate, connected string) string {
	if peer, ok := strings.CutPrefix(cert.Use, peerCertificate); ok {
		return peer
	}
	return render.If(cert.Use != "cluster_ca", connected)
}

func (s *Overall) addExpiries(connected string, now time.Time) {
	for _, cert := range s.certificates() {
		amongClusterTroubles := cert.Use == "cluster" && len(s.Cluster.Troubles) > 0
		if now.After(cert.RenewAt.Time) && !amongClusterTroubles {
			s.trouble(certificateHost(cert, connected), "A certificate needs to be renewed: "+expiryText(cert, now)+".")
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

// onlyInProblems lists the codes of a node's own troubles that none of its other responses shows.
var onlyInProblems = []string{health.CodeSignal, health.CodeUnconfirmed, health.CodeAmbiguous, health.CodeKeptFiles}

// hostTroubleText describes a problem. It returns "" for problems that status derives from the connected node's other
// responses.
func hostTroubleText(p api.OpenProblem, connected string) string {
	switch {
	case p.Code == api.CodeMemberMissing && len(p.Jobs) > 0:
		return "While " + p.Node + " does not answer, no other node takes over: " + render.Names(p.Jobs, render.ListedHosts) + ". " + p.Repair
	case p.Code == health.CodeNoQuorum && len(p.Jobs) > 0:
		return "Stopped without a majority: " + render.Names(p.Jobs, render.ListedHosts) + ". " + p.Repair
	case p.Code == health.CodeSecondCluster:
		return p.Cause + ". " + p.Repair
	case p.Code == health.CodeAlertsDiffer:
		return render.Join(" ", p.Cause, p.Repair)
	case p.SelfReported && (p.Node != connected || slices.Contains(onlyInProblems, p.Code)):
		return render.Join(" ", "On "+p.Node+":", strings.TrimSuffix(p.Cause, ".")+".", p.Repair)
	}
	return ""
}

// addClusterTroubles adds the result of health.Advise, or a general description of problems that it does not cover.
func (s *Overall) addClusterTroubles(stuck []string) {
	c := s.Cluster
	for _, t := range health.Advise(c, stuck) {
		s.troubleOf(subject{host: t.Host, absent: t.Unreachable}, t.Text)
	}
	disagrees := func(p api.Peer) bool {
		return p.Status != api.PeerAgreed && p.Status != api.PeerSelf && !s.isSilenced(health.HostOf(c, &p))
	}
	switch {
	case c.Error != "":
		s.trouble("", "This agent's cluster is not running: "+c.Error+".")
	case len(s.Troubles) > 0 || !c.Enabled:
	case c.Conflict:
		s.trouble("", "Leader jobs do not run: "+strings.Join(view.Conflicts(c), "; ")+".")
	case c.ElectLeader && c.Distribution != api.Spread && c.Leader == "":
		s.trouble("", "There is no leader, so Leader jobs do not run. An election takes some seconds.")
	case slices.ContainsFunc(health.JudgedPeers(c), disagrees):
		s.trouble("", "This node does not agree with all other nodes. Run `yacron2 members` for details.")
	}
}
