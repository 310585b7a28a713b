// Package history stores runs, and missed firings with their reasons.
//
// Records are keyed by job name, so a job that is removed and added again keeps its history. Retention
// is limited per job and in total, so that neither frequent jobs nor many short-lived names exhaust
// memory. At the total limit, the job with the most records loses its oldest.
//
// Memory and File behave alike. File is a Memory that also persists its changes, survives a restart and
// detects interrupted runs.
package history
