package apply

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
)

// checkResult is the result of asking one node to check a version.
type checkResult struct {
	Reply
	askErr      error // of the last request
	unreachable bool
	finished    bool // the node has sent its final reply
	slow        bool // time ran out, and the node has spent some of that time on the download
}

// ofNode converts the result to the API type. If Error is set, the node has rejected the version.
func (r checkResult) ofNode(name string) api.ApplyNode {
	node := api.ApplyNode{
		Node: name, Unreachable: r.unreachable, JobSetID: r.JobSetID,
		Error: r.Error, Errors: r.Errors, Warnings: r.Warnings,
	}
	switch {
	case r.askErr != nil:
		node.Error = "the node could not be queried: " + r.askErr.Error()
	case r.Pending:
		node.Error = "its check did not finish within " + checkLimit.String()
	}
	return node
}

// ofWorker is like ofNode, but a worker can reject a version only for an error that the version causes. Any other
// problem on the worker becomes a warning, because one of many hosts must not keep the others from changing their jobs.
func (r checkResult) ofWorker(name string, s *bundle.Signed) api.ApplyNode {
	if r.askErr != nil || r.Pending || r.Disabled {
		return api.ApplyNode{Node: name, Unreachable: true}
	}
	inVersion := func(p api.Problem) bool { return strings.HasPrefix(p.File, s.DirName()) }
	causedByVersion := !r.AlreadyInvalid && slices.ContainsFunc(r.Errors, inVersion)
	if r.Error == "" || causedByVersion {
		return r.ofNode(name)
	}
	hostProblem := api.Problem{Message: "this worker has a problem of its own, which does not stop the other nodes from applying the version: " + r.Error}
	warnings := append([]api.Problem{hostProblem}, withoutHostSource(r.Errors, s)...)
	return api.ApplyNode{Node: name, Warnings: warnings}
}

// withoutHostSource returns problems without the source lines of the host's own files. Those lines can contain the
// command of a Local job, which other hosts must not see.
func withoutHostSource(problems []api.Problem, s *bundle.Signed) []api.Problem {
	problems = slices.Clone(problems)
	for i, p := range problems {
		if !strings.HasPrefix(p.File, s.DirName()) {
			problems[i].Source = ""
		}
	}
	return problems
}
