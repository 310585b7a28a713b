// Package cluster implements the commands that build and change a cluster: "size" and the subcommands of
// "cluster". setup.go has the code that "cluster init" and "cluster join" share.
package cluster
