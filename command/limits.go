package command

import (
	"fmt"
	"strings"
)

// listedHosts is the maximum number of host or job names that a message lists.
const listedHosts = 10

const (
	// manyMembers is the largest cluster whose nodes are all named.
	manyMembers = 20
	// fewHosts is the largest number of hosts that each get their own line for the same problem.
	fewHosts = 3
)

// listedItems is how many entries of each kind status prints, so that it fits a screen.
const listedItems = 8

// namesText lists some names, and says how many are left out.
func namesText(names []string, most int) string {
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// nodeListText counts some nodes, and names the first ones.
func nodeListText(nodes []string) string {
	return count(len(nodes), "node") + " (" + namesText(nodes, listedHosts) + ")"
}

// lastOf returns the last n elements of a list.
func lastOf[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }
