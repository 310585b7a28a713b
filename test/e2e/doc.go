// Package e2e holds the end-to-end tests and benchmarks. They run real agents on loopback with real
// certificates, and check their HTTP API, their exit codes and the output of their jobs.
package e2e
