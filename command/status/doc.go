// Package status implements the command "status". fetch.go collects the answers of the agent, fold.go shortens
// them for large clusters, and print.go prints the result.
package status
