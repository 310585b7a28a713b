// Package lookup asks the agent what the arguments of a command refer to: the host of a job, the firing of a
// date, or the run with a short ID. Several groups of commands need these answers.
package lookup
