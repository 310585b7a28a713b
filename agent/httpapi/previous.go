package httpapi

import "strings"

// This file contains what only version 0.10 needs. The next release can delete it.

// refuseLabelsWithPrevious returns an error if a member would ignore a pause or a silence with labels.
func (c catalog) refuseLabelsWithPrevious() error {
	if nodes := c.NodesOfPrevious(); len(nodes) > 0 {
		return conflict("labels cannot be used until all nodes are upgraded; these nodes have version 0.10: " + strings.Join(nodes, ", "))
	}
	return nil
}
