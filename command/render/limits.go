package render

import (
	"fmt"
	"strings"
)

// ListedHosts is the maximum number of host or job names that a message lists.
const ListedHosts = 10

const (
	// ManyMembers is the largest cluster whose nodes are all named.
	ManyMembers = 20
	// FewHosts is the largest number of hosts that each get their own line for the same problem.
	FewHosts = 3
)

// ListedItems is how many entries of each kind a command lists, so that its output fits a screen.
const ListedItems = 8

// Names lists some names, and says how many are left out.
func Names(names []string, most int) string {
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// NodeList counts some nodes, and names the first ones.
func NodeList(nodes []string) string {
	return Count(len(nodes), "node") + " (" + Names(nodes, ListedHosts) + ")"
}

// Last returns the last n elements of a list.
func Last[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }
