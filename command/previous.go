package command

import (
	"context"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/version"
)

// This file contains what only version 0.11 needs. The next release can delete it.

// checkOlderMembers returns an error if a node with version 0.11 keeps the files from being applied.
func (c *command) checkOlderMembers(ctx context.Context, current *api.Definitions, files *config.Bundle) error {
	members := current.OlderMembers
	if agent, _ := c.client.Version(ctx); version.Before(agent, "0.12") { // If the request fails, the nodes still check the files.
		members = []string{current.Node} // Such an agent does not list the others.
	}
	return config.CheckOlderMembers(members, files)
}
