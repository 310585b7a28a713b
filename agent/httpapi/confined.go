package httpapi

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
)

// This file decides what a confined worker answers. It spares users wrong answers from partial knowledge, and
// protects nothing: the voters enforce the confinement.

var errAskVoter = codedConflict(api.CodeAskVoter, peer.ErrAskVoter.Error())

// confine makes the routes refuse what a confined worker cannot answer.
func (c catalog) confine(all router) router {
	for i, rt := range all {
		all[i].handler = func(w response, r *http.Request) error {
			if c.isFormerNameOfHiddenJob(rt, r) {
				return errNotFound
			}
			if err := c.admitConfined(rt, r); err != nil {
				return err
			}
			return rt.handler(w, r)
		}
	}
	return all
}

func (c catalog) admitConfined(rt route, r *http.Request) error {
	changesAllNodes := rt.method == http.MethodPost && clusterScope(r)
	namesRun := strings.HasPrefix(rt.pattern, "/jobs/{name}/runs/") // The job may have left this host since.
	switch {
	case !c.local.Confined():
		return nil
	case rt.wholeCluster, changesAllNodes, c.local.otherNode(r) != "":
		return errAskVoter
	case namesRun, jobName(r) == "":
		return nil
	}
	return c.admitOwnJob(tokenOf(r).jobs, jobName(r))
}

// admitOwnJob refuses a request about a job or a DAG that this node does not get because it is a confined worker, and says why.
func (c catalog) admitOwnJob(token peer.JobPatterns, name string) error {
	cfg := c.local.Config()
	if !cfg.Confined {
		return nil
	}
	for _, job := range cfg.Jobs {
		isNamed := job.Name == name || job.DAG == name
		if !isNamed || !token.Match(job.Name) {
			continue
		}
		if status, ok := c.dispatcher.Job(job.Name); ok && c.local.Hides(status) {
			reason := cmp.Or(job.RefusesConfined(c.local.Name(), cfg.Cluster.Tags), "this node has left the cluster")
			return codedConflict(api.CodeAskVoter, "job "+quoteName(name)+" does not run here ("+reason+"): ask a voter")
		}
	}
	return nil
}
