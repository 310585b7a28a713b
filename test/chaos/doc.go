// Package chaos is the outside checker. It runs real agents with all features at once, injects faults that
// a seed determines, and collects what the jobs wrote, what a webhook received and what each node's API
// shows. Package judge compares that with the manual.
//
// It uses only the binary, configuration files, signals and package api, so it can check any version. It
// needs Linux, and root only for some setups. "make chaos" runs it; see test/README.md.
package chaos
