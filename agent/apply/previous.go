package apply

import (
	"errors"
	"fmt"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
)

// This file contains what only version 0.10 needs. The next release can delete it.

// dryRunFlag is part of a Reply. Without the flag, version 0.10 warns that the node has not checked a dry run.
type dryRunFlag struct {
	DryRun bool `json:"dry_run,omitempty"`
}

func (r Reply) confirmingDryRun() Reply {
	r.DryRun = true
	return r
}

// ErrPreviousMember means that a member could not load the files, because it runs version 0.10.
var ErrPreviousMember = errors.New("all members must be upgraded first")

// checkPreviousMembers refuses new keys while a member runs version 0.10. The check on the nodes does not cover a member
// that is down or confined.
func (n *Node) checkPreviousMembers(files *config.Bundle) error {
	const listed = 10
	members := n.cfg.PreviousMembers()
	if len(members) == 0 {
		return nil
	}
	key := files.NewKey()
	if key == "" {
		return nil
	}
	if len(members) > listed {
		members = append(members[:listed], "…")
	}
	return fmt.Errorf("%w: version 0.10 cannot load %s, and runs on %s", ErrPreviousMember, key, strings.Join(members, ", "))
}
