// Package query implements the commands that show jobs and find out what happened: "jobs", "job show", "job
// history", "logs", "why", "runs", "audit", "actions", "events" and "monitor". None of them changes anything.
package query
