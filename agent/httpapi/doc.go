// Package httpapi serves the HTTP API and the dashboard of an agent. Package api defines the JSON types, and
// openapi.yaml describes the routes. Package inspect collects the health information that the routes return.
//
// Start with routes.go, which lists every route with its handler. [NewHandler] builds the routes from the
// components in [Config]. A [Server] listens on the addresses in its [Settings], authenticates each request and
// passes it to that handler. [Events] buffers the agent's events for streaming.
//
// # Files
//
// Accepting connections:
//
//	server.go, settings.go           the server and its reloadable settings
//	listener.go                      TCP and Unix socket listeners
//	connections.go, descriptors*.go  the limit on open connections
//
// Authentication and permissions:
//
//	auth.go                      tokens, scopes and the limit on failed attempts
//	proxy.go                     users who have signed in at a reverse proxy
//	account*.go, owner_token.go  callers on a Unix socket
//	host_header.go               protection against DNS rebinding
//	limited.go                   tokens that are limited to certain jobs
//	confined.go                  the requests that a confined worker answers
//
// Code that the handlers share:
//
//	handler.go, router.go   construction and routing
//	request.go, params.go   parsing requests
//	response.go, errors.go  writing responses
//	throttle.go             limits on expensive responses
//	job_lookup.go           finding a job on this node or on another host
//
// Handlers:
//
//	jobs.go, splay.go               the job list and the status of a job
//	control*.go, remote_start.go    starting and cancelling jobs
//	chain.go, pause.go              rounds, approvals and pauses
//	schedule.go, calendar.go        upcoming firings
//	why*.go, problems.go            why a job did or did not run; open problems
//	records.go, totals.go           queries over the runs of all jobs
//	archived.go, snapshot.go        a job's archived runs; backup and restore
//	logs.go, output*.go, search.go  the output of runs
//	events.go, stream.go            the event stream and the agent's log
//	actions.go                      the log of operator actions, and the audit
//	config.go, definitions.go       reloads and job definitions
//	apply.go                        signed versions of the jobs
//	cluster.go, members.go          cluster status and membership changes
//	drain.go                        taking nodes out of service
//	reports.go                      test notifications
//	node.go                         probes, metrics, the version and the dashboard
package httpapi
