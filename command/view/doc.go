// Package view describes jobs, runs, pauses and nodes, so that different groups of commands use the same words
// for them. A text that only one group prints belongs to that group.
package view
