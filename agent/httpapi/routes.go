package httpapi

import (
	"cmp"
	"net/http"

	"github.com/yacron2/yacron2/scheduler"
)

// routes lists every route of the API. Each group of routes gets only the components that it needs.
func routes(c Config) router {
	d, local, answers := c.Dispatcher, localNode{c.Local()}, newThrottle()
	known := catalog{c.Inspector, local, d, c.History}
	actions := actionLog{c.Logger, c.Actions}
	streams := streams{make(chan struct{}, cmp.Or(c.MaxStreams, connectionLimit()/2)), c.Logger}
	jobs := &jobRoutes{local: local, catalog: known, dispatcher: d, history: c.History, archive: c.Archive, versions: c.Apply, peers: c.Peers, answers: answers}
	control := newControlRoutes(c)
	orders := &orderRoutes{&orderRequests{control}, c.Orders}
	planned := &plannedRoutes{local: local, catalog: known, history: c.History, peers: c.Peers, actions: actions, now: c.Clock.Now, durable: c.Durable}
	pauses := &pauseRoutes{local: local, catalog: known, dispatcher: d, history: c.History, peers: c.Peers, planned: planned, actions: actions, events: c.Events}
	silences := &silenceRoutes{local: local, catalog: known, peers: c.Peers, planned: planned, actions: actions, now: c.Clock.Now, durable: c.Durable}
	runs := &runRoutes{local: local, catalog: known, dispatcher: d, history: c.History, archive: c.Archive, peers: c.Peers, streams: streams}
	records := &archiveRoutes{local: local, catalog: known, archive: c.Archive, auditor: c.Auditor, actions: actions, log: c.Logger, streams: streams, scans: newThrottle()}
	cluster := &clusterRoutes{
		local: local, dispatcher: d, drains: c.Drains, history: c.History, peers: c.Peers, answers: answers, actions: actions,
		certificates: c.Certificates, loaded: c.Loaded,
	}
	members := &memberRoutes{local: local, depart: c.Leave, actions: actions, ready: c.Ready, reload: c.Reload}
	applied := &applyRoutes{local: local, versions: c.Apply, actions: actions, log: c.Logger}
	node := &nodeRoutes{dispatcher: d, inspector: c.Inspector, answers: answers, local: local, ready: c.Ready, contact: c.Contact, scrape: c.Metrics, log: c.Logger}
	loading := &configRoutes{local: local, peers: c.Peers, actions: actions, loaded: c.Loaded, reload: c.Reload}
	feeds := &feedRoutes{local: local, streams: streams, events: c.Events, agentLog: c.Log}
	metricsOn := func() bool { return webOf(c.Current()).Metrics.Enabled }
	dashboardOn := func() bool { return webOf(c.Current()).UI }
	return known.confine(router{
		{method: http.MethodGet, pattern: "/version", handler: programVersion, limited: noJobs},
		{method: http.MethodGet, pattern: "/job-set-id", handler: node.jobSetID, limited: noJobs},
		{method: http.MethodGet, pattern: pathHealth, handler: node.health, limited: noJobs},
		{method: http.MethodGet, pattern: pathReady, handler: node.readiness, limited: noJobs},
		{method: http.MethodGet, pattern: "/status", handler: jobs.status, limited: filters},
		{method: http.MethodGet, pattern: "/problems", handler: jobs.problems, limited: filters},
		{method: http.MethodGet, pattern: "/overview", handler: jobs.overview, limited: filters},
		{method: http.MethodGet, pattern: "/removed-runs", handler: jobs.removedRuns, limited: filters},
		{method: http.MethodGet, pattern: "/jobs", handler: scoped(jobs.jobs), limited: filters},
		{method: http.MethodGet, pattern: "/job-groups", handler: jobs.jobGroups, limited: filters},
		{method: http.MethodGet, pattern: "/jobs/{name}", handler: withScopedJob(known, jobs.job)},
		{method: http.MethodGet, pattern: "/jobs/{name}/next", handler: withJob(known, jobs.next)},
		{method: http.MethodGet, pattern: "/jobs/{name}/definition", handler: known.notRemote(jobs.definition)},
		{method: http.MethodGet, pattern: "/jobs/{name}/file", handler: known.notRemote(withJob(known, jobs.file)), scope: scopeAdmin, limited: refused},
		{method: http.MethodGet, pattern: "/runs", handler: records.allRuns, limited: filters},
		{method: http.MethodGet, pattern: "/runs/summary", handler: records.runSummary, limited: filters},
		{method: http.MethodGet, pattern: "/runs/totals", handler: records.runTotals, limited: filters},
		{method: http.MethodGet, pattern: "/runs/timeline", handler: records.runTimeline, limited: filters},
		{method: http.MethodGet, pattern: "/snapshot", handler: records.saveSnapshot, scope: scopeOperate, limited: refused},
		{method: http.MethodPost, pattern: pathRestore, handler: records.restoreSnapshot, limited: refused},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs/{id}", handler: runs.runRecord},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs", handler: withScopedJob(known, jobs.runs)},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs/{id}/output", handler: withJob(known, runs.output)},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs/{id}/logs", handler: runs.runLogs},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs/{id}/output.txt", handler: runs.download},
		{method: http.MethodGet, pattern: "/jobs/{name}/logs", handler: withScopedJob(known, runs.logs)},
		{method: http.MethodGet, pattern: "/jobs/{name}/why", handler: withScopedJob(known, jobs.why)},
		{method: http.MethodGet, pattern: "/jobs/{name}/firings", handler: withScopedJob(known, jobs.firings)},
		{method: http.MethodGet, pattern: "/jobs/{name}/undone", handler: withJob(known, jobs.undone)},
		{method: http.MethodGet, pattern: "/schedule/next", handler: jobs.preview, limited: filters},
		{method: http.MethodGet, pattern: "/calendar.ics", handler: jobs.calendar, limited: filters},
		{method: http.MethodGet, pattern: "/output", handler: runs.search, limited: filters},
		{method: http.MethodPost, pattern: "/jobs/{name}/start", handler: control.start, scope: scopeRun},
		{method: http.MethodPost, pattern: "/jobs/{name}/firings/{at}/start", handler: wholeChain(d, control.startFiring)},
		{method: http.MethodGet, pattern: "/repair", handler: records.repairPlan, limited: filters},
		{method: http.MethodPost, pattern: "/jobs/{name}/firings/{at}/repair", handler: alwaysJSON(wholeChain(d, control.repair))},
		{method: http.MethodPost, pattern: pathOrders, handler: alwaysJSON(orders.create), limited: filters},
		{method: http.MethodGet, pattern: pathOrders, handler: scoped(orders.list), limited: filters},
		{method: http.MethodGet, pattern: "/orders/{id}", handler: orders.show, limited: filters},
		{method: http.MethodPost, pattern: "/orders/{id}/stop", handler: alwaysJSON(orders.stop), limited: filters},
		{method: http.MethodPost, pattern: "/jobs/{name}/dismiss", handler: alwaysJSON(wholeChain(d, control.dismiss))},
		{method: http.MethodGet, pattern: "/jobs/{name}/chain", handler: known.notRemote(jobs.chain), limited: filters},
		{method: http.MethodPost, pattern: "/jobs/{name}/chain/start", handler: known.notRemote(wholeChain(d, control.startChain)), scope: scopeRun, limited: filters},
		{method: http.MethodPost, pattern: "/jobs/{name}/decision", handler: known.notRemote(control.decision), scope: scopeApprove},
		{method: http.MethodPost, pattern: "/dags/{name}/trigger", handler: alwaysJSON(wholeChain(d, control.startChain)), scope: scopeRun, limited: filters},
		{method: http.MethodPost, pattern: "/dags/{name}/runs/{key}/tasks/{id}/decision", handler: control.taskDecision, scope: scopeApprove, limited: filters},
		{method: http.MethodPost, pattern: "/jobs/{name}/test-reports", handler: known.notRemote(withJob(known, control.testReports))},
		{method: http.MethodPost, pattern: "/jobs/{name}/cancel", handler: control.cancel},
		{method: http.MethodPost, pattern: "/jobs/{name}/lost/cancel", handler: known.notRemote(control.giveUp)},
		{method: http.MethodPost, pattern: "/jobs/{name}/runs/{id}/cancel", handler: alwaysJSON(control.cancelRun)},
		{method: http.MethodPost, pattern: "/jobs/{name}/retries/cancel", handler: known.notRemote(control.cancelRetries)},
		{method: http.MethodPost, pattern: "/jobs/{name}/pause", handler: scoped(pauses.pause)},
		{method: http.MethodPost, pattern: "/jobs/{name}/resume", handler: scoped(pauses.resume)},
		{method: http.MethodPost, pattern: "/pause", handler: pauses.pauseMatching, limited: filters, wholeCluster: true},
		{method: http.MethodGet, pattern: "/pause/progress", handler: pauses.progress, limited: filters, wholeCluster: true},
		{method: http.MethodPost, pattern: "/resume", handler: pauses.resumeMatching, limited: filters, wholeCluster: true},
		{method: http.MethodGet, pattern: "/silences", handler: silences.list, limited: filters},
		{method: http.MethodPost, pattern: "/silence", handler: silences.silence, limited: filters, wholeCluster: true},
		{method: http.MethodPost, pattern: "/unsilence", handler: silences.unsilence, limited: filters, wholeCluster: true},
		{method: http.MethodGet, pattern: "/planned", handler: planned.list, limited: filters},
		{method: http.MethodPost, pattern: "/planned", handler: planned.plan, limited: filters, wholeCluster: true},
		{method: http.MethodPost, pattern: "/planned/withdraw", handler: planned.withdraw, limited: filters, wholeCluster: true},
		{method: http.MethodGet, pattern: "/actions", handler: records.listActions, limited: filters},
		{method: http.MethodGet, pattern: "/audit", handler: records.audit, limited: filters, wholeCluster: true},
		{method: http.MethodGet, pattern: "/events", handler: scoped(feeds.follow), limited: filters},
		{method: http.MethodGet, pattern: "/monitor", handler: feeds.monitor, scope: scopeOperate},
		{method: http.MethodGet, pattern: "/cluster", handler: cluster.cluster, limited: filters},
		{method: http.MethodGet, pattern: "/cluster/differences", handler: cluster.differences, limited: filters, wholeCluster: true},
		{method: http.MethodGet, pattern: "/cluster/invitations", handler: members.invitations, scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/invite", handler: changeOfMembers(members, "name, ttl, replace, if_needed, worker, confined, tags, remove_after, reusable and max", members.invite), scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/revoke", handler: changeOfMembers(members, "name", members.revoke), scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/remove", handler: changeOfMembers(members, "name and force", members.remove), scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/demote", handler: changeOfMembers(members, "name and force", members.demote), scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/promote", handler: changeOfMembers(members, "name", members.promote), scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/tag", handler: changeOfMembers(members, "name and tags", members.tag), scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/leave", handler: changeOfMembers(members, "no keys", members.leave), scope: scopeAdmin},
		{method: http.MethodPost, pattern: "/cluster/recover", handler: changeOfMembers(members, "keep", members.recover), scope: scopeAdmin},
		{method: http.MethodGet, pattern: "/fleet", handler: cluster.fleet, limited: filters, wholeCluster: true},
		{method: http.MethodGet, pattern: "/token", handler: access, limited: noJobs},
		{method: http.MethodGet, pattern: "/openapi.yaml", handler: description, limited: noJobs},
		{method: http.MethodGet, pattern: pathMetrics, handler: node.metrics, on: metricsOn, limited: refused},
		{method: http.MethodGet, pattern: "/node", handler: node.node, limited: noJobs},
		{method: http.MethodGet, pattern: "/config/status", handler: scoped(loading.configStatus), limited: filters},
		{method: http.MethodPost, pattern: "/drain", handler: cluster.drain, limited: refused, wholeCluster: true},
		{method: http.MethodPost, pattern: "/undrain", handler: cluster.undrain, limited: refused, wholeCluster: true},
		{method: http.MethodGet, pattern: "/config/jobs", handler: jobs.definitions, limited: refused, wholeCluster: true},
		{method: http.MethodGet, pattern: pathApply, handler: applied.status, limited: refused},
		{method: http.MethodPost, pattern: pathApply, handler: applied.apply, limited: refused, wholeCluster: true},
		{method: http.MethodGet, pattern: "/apply/versions/{version}", handler: applied.version, scope: scopeAdmin, limited: refused},
		{method: http.MethodPost, pattern: "/test-reports", handler: control.testOnProblem, limited: refused, wholeCluster: true},
		{method: http.MethodPost, pattern: "/reload", handler: loading.reloadConfig},
		{method: http.MethodGet, pattern: pathPage, handler: dashboard, on: dashboardOn, limited: noJobs},
		{method: http.MethodGet, pattern: pathFiles + "{file}", handler: dashboard, on: dashboardOn, limited: noJobs},
	})
}

// jobHandler is a handlerFunc for one job.
type jobHandler func(response, *http.Request, scheduler.JobStatus) error

// withJob looks up the job that a request names, and answers 404 for an unknown name.
func withJob(known catalog, next jobHandler) handlerFunc {
	return func(w response, r *http.Request) error {
		job, ok := known.find(r, jobName(r))
		if !ok {
			return errNotFound
		}
		return next(w, r, job)
	}
}

// withScopedJob is withJob followed by scoped, so an unknown job is a 404 even with an invalid scope.
func withScopedJob(known catalog, next jobHandler) handlerFunc {
	return withJob(known, func(w response, r *http.Request, job scheduler.JobStatus) error {
		return scoped(func(w response, r *http.Request) error { return next(w, r, job) })(w, r)
	})
}
