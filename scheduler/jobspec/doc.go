// Package jobspec defines a [Job], and answers the questions that follow from definitions: which jobs form a
// [Chain], which nodes may run a job, and which values its parameters accept.
//
// Package config builds the definitions, and package scheduler runs the jobs. This package keeps no state and
// starts no processes.
package jobspec
