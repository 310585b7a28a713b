package notifier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// testLimit bounds how long the receivers of all hooks may take to answer their samples.
const testLimit = 50 * time.Second

// Tester has samples sent by the nodes that would send the real reports, because secrets and routes differ between nodes.
type Tester struct {
	Sender Sender
	View   func() *election.View // the newest, or nil
	// ProblemSender is alarm.Watcher.ProblemSender.
	ProblemSender func() string
	// Ask calls Sender.Sample on another node.
	Ask func(ctx context.Context, node string, job *jobspec.Job, hook report.Hook) ([]api.ReportAnswer, error)
}

// Test tests each hook of a job, or onProblem if job is nil. node, unless it is "", replaces the nodes that would send.
// withRoute adds the job's route of onProblem. Test returns an error if no node that may send one of the reports can be
// asked.
func (t Tester) Test(ctx context.Context, job *jobspec.Job, node string, withRoute bool) ([]api.ReportAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, testLimit)
	defer cancel()
	all := []api.ReportAnswer{}
	hooks := t.hooksToTest(job, node)
	if job != nil && withRoute && !t.Sender.Config().Confined { // A confined worker cannot ask the voters.
		hooks = slices.Concat(hooks, t.hooksToTest(nil, node))
	}
	for _, hook := range hooks {
		senders := []string{node}
		if node == "" {
			senders = t.sendersOf(job, hook)
		}
		answers, untested := t.sampleOn(ctx, senders, job, hook)
		if len(answers) == 0 && node == "" && maySendLater(job, hook) {
			answers = t.Sender.Sample(ctx, job, hook)
		}
		if len(answers) == 0 && untested != "" {
			if hook != report.OnProblem || len(all) == 0 {
				return nil, errors.New(untested)
			}
			all[0].Untested = cmp.Or(all[0].Untested, "the job's route: "+untested) // The answers of its hooks still count.
		}
		for _, answer := range answers {
			answer.Untested = untested
			all = append(all, answer)
		}
	}
	return all, nil
}

// hooksToTest returns the hooks that have receivers. Those of a named node may differ, so it is asked for all.
func (t Tester) hooksToTest(job *jobspec.Job, node string) []report.Hook {
	switch {
	case job != nil && node != "":
		return jobHooks
	case job != nil:
		return slices.DeleteFunc(slices.Clone(jobHooks), func(hook report.Hook) bool { return receiversOf(job, hook) == nil })
	case node != "", t.ProblemSender() != "":
		return []report.Hook{report.OnProblem}
	}
	return nil
}

// isSentByReportingNode reports whether the reporting node of the cluster sends a hook, not the owner of the job.
func isSentByReportingNode(hook report.Hook) bool {
	return hook == report.OnLate || hook == report.OnApproval
}

// maySendLater reports whether this node can become the sender of a hook, so that its sample is worth something.
func maySendLater(job *jobspec.Job, hook report.Hook) bool {
	return hook == report.OnProblem || !job.Excluded || isSentByReportingNode(hook)
}

// sendersOf returns the nodes that would send a hook now.
func (t Tester) sendersOf(job *jobspec.Job, hook report.Hook) []string {
	view := t.View()
	sender := t.Sender.Node()
	switch {
	case hook == report.OnProblem:
		sender = t.ProblemSender()
	case view == nil, job.Local:
	case !view.ElectLeader(), job.ClusterPolicy == election.EveryNode:
		return hostsOf(job, view)
	case isSentByReportingNode(hook):
		if !view.IsAvailableLeader() {
			sender = view.AvailableLeader()
		}
	default:
		if decision := job.Decide(true, view); decision.Action != election.Run {
			sender = decision.Owner
		}
	}
	if sender == "" {
		return nil
	}
	return []string{sender}
}

// hostsOf returns the nodes of a job that runs on each of them.
func hostsOf(job *jobspec.Job, view *election.View) (nodes []string) {
	if !job.Excluded {
		nodes = append(nodes, view.NodeName())
	}
	if view.Confined() {
		return nodes
	}
	for _, m := range alarm.MembersOf(view) {
		if m.Name != "" && job.Matches(m.Name, m.Tags, m.Confined) {
			nodes = append(nodes, m.Name)
		}
	}
	return nodes
}

// sampleOn has each node send its samples. untested says which nodes did not, and why; it is "" if all did.
func (t Tester) sampleOn(ctx context.Context, nodes []string, job *jobspec.Job, hook report.Hook) (all []api.ReportAnswer, untested string) {
	if len(nodes) == 0 {
		return nil, "none of the nodes that would send the report is available"
	}
	answers := make([][]api.ReportAnswer, len(nodes))
	failures := make([]error, len(nodes))
	lists.Parallel(nodes, func(i int, node string) {
		if node == t.Sender.Node() {
			answers[i] = t.Sender.Sample(ctx, job, hook)
		} else {
			answers[i], failures[i] = t.Ask(ctx, node, job, hook)
		}
	})
	var reasons []string
	for i, err := range failures {
		if err != nil {
			reasons = append(reasons, fmt.Sprintf("%s was not tested (%v): run the test on that node", nodes[i], err))
		}
	}
	return slices.Concat(answers...), strings.Join(reasons, "; ")
}
